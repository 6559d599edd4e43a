# An outage ends at the dead letter endpoint, as the route says.
- errorHandler:
    deadLetterChannel: { deadLetterUri: "rabbitmq:dead?addresses=broker.invalid" }
- route:
    id: orders
    from:
      uri: rabbitmq:shop?addresses=broker.invalid&queues=orders
      steps:
        - to: http://payments.invalid/charges?idempotencyKey=${jsonpath($.id)}
