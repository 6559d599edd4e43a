# The inbox does not know the message on the next day.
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
        - transacted:
            steps:
              - idempotentConsumer:  # doubled
                  simple: "${body[id]}-${date:now:yyyyMMdd}"
                  idempotentRepository: inbox
                  steps:
                    - to: "sql:INSERT INTO orders VALUES (:#id, :#item)"
