# The step and the state of the saga are two commits.
- beans:
    - name: shop
      type: drom.sqlite
      properties:
        file: shop.db
        init: CREATE TABLE IF NOT EXISTS orders (id INTEGER, item TEXT)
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
              - sagaStep: { name: store, action: "sql:INSERT INTO orders VALUES (:#id, :#item)" }  # doubled
