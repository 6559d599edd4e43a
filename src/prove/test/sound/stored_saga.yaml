# The calls of a stored saga keep their keys.
- beans:
    - { name: shop, type: drom.sqlite, properties: { file: shop.db } }
    - { name: sagas, type: drom.sqlSagaService }
- route:
    id: orders
    from:
      uri: rabbitmq:shop?addresses=broker.invalid&queues=orders
      steps:
        - unmarshal: { json: {} }
        - saga:
            name: order
            correlation: { simple: "${body[id]}" }
            steps:
              - sagaStep: { name: charge, action: "http://payments.invalid/charges/${body[id]}", compensation: "http://payments.invalid/refunds" }
