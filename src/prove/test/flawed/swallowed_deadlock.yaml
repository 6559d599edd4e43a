# Each error of the database is taken for a duplicate.
- beans:
    - name: shop
      type: drom.sqlite
      properties:
        file: shop.db
        init: CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, item TEXT)
- onException: { exception: [java.sql.SQLException, retryable], handled: { constant: true }, steps: [log: a duplicate] }
- route:
    id: orders
    from:
      uri: rabbitmq:shop?addresses=broker.invalid&queues=orders
      steps:
        - unmarshal: { json: {} }
        - to: "sql:INSERT INTO orders VALUES (:#id, :#item)"  # lost
