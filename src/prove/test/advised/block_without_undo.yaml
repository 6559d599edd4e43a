# The compensation of the block only logs.
- beans:
    - { name: db, type: drom.sqlite, properties: { file: a.db } }
    - { name: sagas, type: drom.sqlSagaService }
- from:
    uri: rabbitmq:shop?addresses=broker.invalid&queues=orders
    steps:
      - unmarshal: { json: {} }
      - saga:
          compensation: direct:cancel  # lost
          option: [{ key: id, simple: "${body[id]}" }]
      - toD: http://a.invalid/x/${body[id]}?httpMethod=PUT
      - toD: http://b.invalid/x/${body[id]}?httpMethod=PUT
- from:
    uri: direct:cancel
    steps:
      - log: nothing
