# A batch commits, and its records come again.
- beans:
    - { name: db, type: drom.sqlite, properties: { file: shop.db, init: "CREATE TABLE IF NOT EXISTS orders (id INTEGER, item TEXT)" } }
- route:
    id: orders
    from:
      uri: kafka:orders?brokers=broker.invalid&groupId=orders
      steps:
        - unmarshal: { json: {} }
        - transacted:
            batch: 500
            steps:
              - to: "sql:INSERT INTO orders VALUES (:#id, :#item)"  # doubled
