# Each delivery makes up a key.
- route:
    id: orders
    from:
      uri: kafka:orders?brokers=broker.invalid:9092&groupId=shop
      steps:
        - setHeader: { name: Idempotency-Key, simple: "${uuid}" }  # doubled
        - to: http://payments.invalid/charges
