# Each captured change is counted once.
- beans:
    - name: shop
      type: drom.sqlite
      properties:
        file: shop.db
        init: CREATE TABLE IF NOT EXISTS audit (id INTEGER, item TEXT)
    - { name: inbox, type: drom.sqlIdempotentRepository }
- route:
    id: orders
    from:
      uri: debezium-postgres:orders?databaseHostname=db.invalid&databaseDbname=shop&databaseUser=a&tableIncludeList=public.orders&ordering=key
      steps:
        - unmarshal: { json: {} }
        - transacted:
            steps:
              - idempotentConsumer:
                  simple: "${header.eventId}"
                  idempotentRepository: inbox
                  steps:
                    - to: "sql:INSERT INTO audit VALUES (:#id, :#item)"
