# Parts that share a transaction, each behind its own key of the inbox.
- beans:
    - { name: db, type: drom.sqlite, properties: { file: shop.db, init: "CREATE TABLE IF NOT EXISTS lines (id INTEGER, part TEXT)" } }
    - { name: inbox, type: drom.sqlIdempotentRepository }
- route:
    id: lines
    from:
      uri: kafka:orders?brokers=broker.invalid&groupId=lines
      steps:
        - setHeader: { name: id, jq: .id }
        - split:
            constant: a,b,c
            stopOnException: true
            steps:
              - transacted: { batch: 500 }
              - idempotentConsumer:
                  simple: ${header[kafka.offset]}-${header[kafka.partition]}-${body}
                  idempotentRepository: inbox
                  steps:
                    - to: "sql:INSERT INTO lines VALUES (:#${header.id}, :#${body})"
