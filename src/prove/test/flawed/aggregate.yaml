# A group in memory, behind a caller.
- route:
    id: orders
    from:
      uri: platform-http:/orders
      steps:
        - aggregate:  # lost
            correlationExpression: { constant: all }
            aggregationStrategy: GroupedBody
            completionTimeout: 5s
            steps:
              - marshal: { json: {} }
              - to: rabbitmq:batches?addresses=broker.invalid  # doubled
