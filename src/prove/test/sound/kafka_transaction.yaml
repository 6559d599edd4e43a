# The send and the offset commit together.
- route:
    id: orders
    from:
      uri: kafka:orders?brokers=broker.invalid:9092&groupId=shop
      steps:
        - to: kafka:accepted?brokers=broker.invalid:9092&transactionalIdPrefix=shop
