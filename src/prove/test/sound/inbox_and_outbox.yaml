# Times, random values and generated ids are no differences.
- beans:
    - name: shop
      type: drom.sqlite
      properties:
        file: shop.db
        init: CREATE TABLE IF NOT EXISTS orders (n INTEGER PRIMARY KEY, id, item, at DEFAULT CURRENT_TIMESTAMP, token)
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
                    - to: "sql:INSERT INTO orders (id, item, token) VALUES (:#id, :#item, :#${uuid})"
                    - to: outbox:accepted
- route:
    id: relay
    from:
      uri: outbox:accepted
      steps:
        - setBody: { simple: "${body} at ${date:now:HH:mm:ss.SSS}" }
        - to: kafka:accepted?brokers=broker.invalid:9092
