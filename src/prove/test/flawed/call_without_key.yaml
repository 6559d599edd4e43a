# The service cannot tell a repeat.
- route:
    id: orders
    from:
      uri: kafka:orders?brokers=broker.invalid:9092&groupId=shop
      steps:
        - to: http://payments.invalid/charges  # doubled
