# Nothing waits for the tap.
- route:
    id: orders
    from:
      uri: rabbitmq:shop?addresses=broker.invalid&queues=orders
      steps:
        - wireTap: "http://audit.invalid/orders?idempotencyKey=${jsonpath($.id)}"  # lost
