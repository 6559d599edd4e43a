# A dual write: the event, then the row.
- beans:
    - name: shop
      type: drom.sqlite
      properties:
        file: shop.db
        init: CREATE TABLE IF NOT EXISTS orders (id INTEGER, item TEXT)
- route:
    id: orders
    from:
      uri: kafka:orders?brokers=broker.invalid:9092&groupId=shop
      steps:
        - unmarshal: { json: {} }
        - to: kafka:accepted?brokers=broker.invalid:9092  # doubled
        - to: "sql:INSERT INTO orders VALUES (:#id, :#item)"  # doubled
