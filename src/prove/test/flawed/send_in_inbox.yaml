# The send waits for the commit, after which the inbox skips the message.
- beans:
    - name: shop
      type: drom.sqlite
      properties:
        file: shop.db
        outbox: none
        init: CREATE TABLE IF NOT EXISTS orders (id INTEGER, item TEXT)
    - { name: inbox, type: drom.sqlIdempotentRepository }
- route:
    id: orders
    from:
      uri: kafka:orders?brokers=broker.invalid:9092&groupId=shop
      steps:
        - unmarshal: { json: {} }
        - transacted:
            steps:
              - idempotentConsumer:
                  simple: "${body[id]}"
                  idempotentRepository: inbox
                  steps:
                    - to: "sql:INSERT INTO orders VALUES (:#id, :#item)"
                    - to: kafka:accepted?brokers=broker.invalid:9092  # lost
