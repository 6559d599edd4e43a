# A repeated update counts twice.
- beans:
    - name: shop
      type: drom.sqlite
      properties:
        file: shop.db
        init: CREATE TABLE IF NOT EXISTS orders (id INTEGER, item TEXT)
- route:
    id: orders
    from:
      uri: rabbitmq:shop?addresses=broker.invalid&queues=orders
      steps:
        - unmarshal: { json: {} }
        - transacted:
            steps:
              - to: "sql:INSERT INTO orders SELECT 0, :#item WHERE NOT EXISTS (SELECT 1 FROM orders)"  # doubled
              - to: "sql:UPDATE orders SET id = id + 1"
