# An outage ends in the log.
- route:
    id: orders
    from:
      uri: rabbitmq:shop?addresses=broker.invalid&queues=orders
      steps:
        - doTry:
            steps:
              - to: rabbitmq:billing?addresses=broker.invalid  # lost
            doCatch:
              - exception: [retryable]
                steps:
                  - log: billing has failed
