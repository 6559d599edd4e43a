# A duplicate goes on after the inbox, and a step can report it. A replaced row gets a new number.
- beans:
    - name: shop
      type: drom.sqlite
      properties:
        file: shop.db
        init: CREATE TABLE orders (n INTEGER PRIMARY KEY, id UNIQUE, item)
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
                    - log: new
        - filter:
            simple: "${exchangeProperty.CamelDuplicateMessage}"
            steps:
              - to: mock:duplicates
        - to: "sql:INSERT OR REPLACE INTO orders (id, item) VALUES (:#id, :#item)"
        - to: rabbitmq:billing?addresses=broker.invalid
