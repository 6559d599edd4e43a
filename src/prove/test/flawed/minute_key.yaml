# The key is another in the next minute.
- route:
    id: orders
    from:
      uri: rabbitmq:shop?addresses=broker.invalid&queues=orders
      steps:
        - unmarshal: { json: {} }
        - to: "http://payments.invalid/charges?idempotencyKey=${body[id]}-${date:now:HHmm}"  # doubled
