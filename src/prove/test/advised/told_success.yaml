# The caller gets 200 for a dead letter.
- errorHandler:
    deadLetterChannel: { deadLetterUri: "rabbitmq:dead?addresses=broker.invalid" }
- route:
    id: orders
    from:
      uri: platform-http:/orders
      steps:
        - unmarshal: { json: {} }
        - to: http://payments.invalid/charges?idempotencyKey=${body[id]}  # lost
