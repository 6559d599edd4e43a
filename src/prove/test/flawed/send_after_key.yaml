# The primary key stops the second attempt, and with it the event.
- beans:
    - name: shop
      type: drom.sqlite
      properties:
        file: shop.db
        init: CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, item TEXT)
- route:
    id: orders
    from:
      uri: kafka:orders?brokers=broker.invalid:9092&groupId=shop
      steps:
        - unmarshal: { json: {} }
        - transacted:
            steps:
              - to: "sql:INSERT INTO orders VALUES (:#id, :#item)"  # stuck
        - to: kafka:accepted?brokers=broker.invalid:9092  # lost
