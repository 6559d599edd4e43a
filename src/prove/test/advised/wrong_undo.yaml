# The compensation finds no row.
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
              - sagaStep:
                  name: store
                  transacted: true
                  action: "sql:INSERT INTO orders VALUES (:#id, :#item)"
                  compensation: "sql:DELETE FROM orders WHERE id = :#item"  # lost
              - sagaStep: { name: charge, action: "http://payments.invalid/charges", compensation: "http://payments.invalid/refunds" }
