- beans:
    - { name: db, type: drom.sqlite, properties: { file: never.db } }
    - { name: sagas, type: drom.sqlSagaService }
- from:
    uri: direct:order
    steps:
      - saga:
          steps: [sagaStep: { action: "mock:pay" }]
      - saga:
          sagaService: sagas
          steps: [sagaStep: { action: "mock:pay" }]
      - saga:
          name: order
          correlation: { header: order }
          steps: [sagaStep: { action: "mock:pay" }]
