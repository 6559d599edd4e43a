# A terminal keeps no dead letter.
- errorHandler:
    deadLetterChannel: { deadLetterUri: "stream:err" }
- route:
    id: orders
    from:
      uri: rabbitmq:shop?addresses=broker.invalid&queues=orders
      steps:
        - unmarshal: { json: {} }
        - to: http://payments.invalid/charges?idempotencyKey=${body[id]}  # lost
