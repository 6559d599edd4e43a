# A queue in a table, whose message keeps the id of the first.
- beans: [{ name: state, type: drom.sqlite, properties: { file: state.db } }]
- route:
    id: orders
    from:
      uri: rabbitmq:shop?addresses=broker.invalid&queues=orders
      steps:
        - to: seda:work?durable=true
- from:
    uri: seda:work?durable=true
    steps:
      - to: rabbitmq:billing?addresses=broker.invalid
