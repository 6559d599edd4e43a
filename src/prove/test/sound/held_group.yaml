# A broker waits for a group in memory.
- beans:
    - name: shop
      type: drom.sqlite
      properties:
        file: shop.db
        init: CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, item TEXT)
- route:
    id: orders
    from:
      uri: rabbitmq:shop?addresses=broker.invalid&queues=orders
      steps:
        - unmarshal: { json: {} }
        - aggregate:
            correlationExpression: { constant: all }
            aggregationStrategy: GroupedBody
            completionTimeout: 5s
            steps:
              - to: "sql:INSERT OR IGNORE INTO orders VALUES (:#id, :#item)?batch=true"
