# Camel's block, stored: a crash compensates it, and the message begins another.
- beans:
    - { name: db, type: drom.sqlite, properties: { file: a.db } }
    - { name: sagas, type: drom.sqlSagaService }
- from:
    uri: rabbitmq:shop?addresses=broker.invalid&queues=orders
    steps:
      - unmarshal: { json: {} }
      - saga:
          compensation: http://a.invalid/cancel?httpMethod=POST
      - toD: http://a.invalid/x/${body[id]}?httpMethod=PUT
      - toD: http://b.invalid/x/${body[id]}?httpMethod=PUT
