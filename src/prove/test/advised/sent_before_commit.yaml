# The receiver keeps the first send, whose order was rolled back.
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
              - idempotentConsumer:
                  simple: "${body[id]}"
                  idempotentRepository: inbox
                  steps:
                    - setBody: { json: { id: "${uuid}", item: "${body[item]}" } }
                    - to: "sql:INSERT INTO orders VALUES (:#id, :#item)"
                    - to: rabbitmq:billing?addresses=broker.invalid&transacted=false  # invented
