# The handler only tells of the error, so an outage passes it.
- onException:
    exception: [java.lang.Exception]
    handled: { constant: true }
    steps:
      - setBody: { constant: a charge has failed }
      - to: http://chat.invalid/alerts?httpMethod=PUT
- route:
    id: orders
    from:
      uri: rabbitmq:shop?addresses=broker.invalid&queues=orders
      steps:
        - unmarshal: { json: {} }
        - to: http://payments.invalid/charges?idempotencyKey=${body[id]}
