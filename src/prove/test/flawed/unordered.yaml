# A failed record lets the next one pass.
- route:
    id: orders
    from:
      uri: kafka:orders?brokers=broker.invalid:9092&groupId=shop&breakOnFirstError=false  # reordered
      steps:
        - to: rabbitmq:billing?addresses=broker.invalid
