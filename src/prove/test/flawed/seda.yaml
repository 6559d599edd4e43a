# A queue in memory.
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
        - to: seda:work?waitForTaskToComplete=Never  # lost
- route:
    id: work
    from:
      uri: seda:work
      steps:
        - unmarshal: { json: {} }
        - to: "sql:INSERT OR IGNORE INTO orders VALUES (:#id, :#item)"
