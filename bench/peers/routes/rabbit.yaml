- route:
    from:
      uri: rabbitmq:default
      parameters: { addresses: "@address@", queues: "@source@", autoDeclare: false, prefetchCount: @prefetch@ }
      steps:
        - to:
            uri: rabbitmq:default
            parameters: { addresses: "@address@", routingKey: "@target@" }
