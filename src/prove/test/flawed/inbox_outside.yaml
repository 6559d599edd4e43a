# The id commits after the work.
- beans:
    - name: shop
      type: drom.sqlite
      properties:
        file: shop.db
        init: CREATE TABLE IF NOT EXISTS orders (id INTEGER, item TEXT)
    - { name: inbox, type: drom.sqlIdempotentRepository }
- route:
    id: orders
    from:
      uri: rabbitmq:shop?addresses=broker.invalid&queues=orders
      steps:
        - unmarshal: { json: {} }
        - idempotentConsumer:  # doubled
            simple: "${body[id]}"
            idempotentRepository: inbox
            steps:
              - to: "sql:INSERT INTO orders VALUES (:#id, :#item)"
