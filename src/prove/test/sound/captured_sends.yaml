# The data source keeps the send.
- beans:
    - name: shop
      type: drom.sqlite
      properties:
        file: shop.db
        outbox: sends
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
                    - to: "sql:INSERT INTO orders VALUES (:#id, :#item)"
                    - to: kafka:accepted?brokers=broker.invalid:9092
