# The handler tells of the error, keeps nothing, and ends the message.
- onException:
    exception: [java.lang.Exception]
    handled: { constant: true }
    steps:
      - setBody: { constant: a charge has failed }
      - to: http://chat.invalid/alerts?httpMethod=PUT
      - stop: {}
- route:
    id: orders
    from:
      uri: rabbitmq:shop?addresses=broker.invalid&queues=orders
      steps:
        - unmarshal: { json: {} }
        - to: http://payments.invalid/charges?idempotencyKey=${body[id]}  # lost
