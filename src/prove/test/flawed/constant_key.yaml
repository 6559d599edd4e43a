# All messages have one key.
- route:
    id: orders
    suppressWarnings: constant-key
    from:
      uri: kafka:orders?brokers=broker.invalid:9092&groupId=shop
      steps:
        - to: http://payments.invalid/charges?idempotencyKey=charge  # lost
