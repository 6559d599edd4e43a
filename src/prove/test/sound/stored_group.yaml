# A request with a key joins a stored group once.
- beans:
    - name: shop
      type: drom.sqlite
      properties: { file: shop.db }
    - { name: groups, type: drom.sqlAggregationRepository }
    - { name: keys, type: drom.idempotencyKeys }
- route:
    id: orders
    from:
      uri: platform-http:/orders?idempotencyKeys=keys
      steps:
        - aggregate:
            correlationExpression: { constant: all }
            aggregationStrategy: GroupedBody
            aggregationRepository: groups
            completionTimeout: 5s
            steps:
              - marshal: { json: {} }
              - to: rabbitmq:batches?addresses=broker.invalid
