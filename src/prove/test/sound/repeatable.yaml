# Statements and calls that can be repeated need no inbox.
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
        - to: "sql:INSERT OR REPLACE INTO orders VALUES (:#id, :#item)"
        - to: http://catalog.invalid/items?httpMethod=GET
        - toD: http://search.invalid/orders/${body[id]}?httpMethod=PUT
