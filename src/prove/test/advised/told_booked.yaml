# The caller gets the same answer for a saga that has turned back.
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
      uri: platform-http:/orders
      steps:
        - unmarshal: { json: {} }
        - saga:  # lost
            name: order
            correlation: { simple: "${body[id]}" }
            steps:
              - sagaStep: { name: charge, action: "http://payments.invalid/charges", compensation: "http://payments.invalid/refunds" }
        - setBody: { constant: booked }
