"""The routes and tests that prove_test.py fills in."""
DECLINED = """inline: |
  - beans:
      - { name: db, type: drom.sqlite, properties: { file: trips.db } }
      - { name: sagas, type: drom.sqlSagaService }
  - from: { uri: "direct:cancel", steps: [%s] }
  - from:
      uri: direct:book
      steps:
        - saga:
            name: trip
            correlation: { simple: "${body[id]}" }
            steps:
              - sagaStep: { name: flight, action: "http://trips.invalid/flights", compensation: "direct:cancel" }
              - sagaStep: { name: charge, action: "http://trips.invalid/charges", compensation: "http://trips.invalid/refunds",
                            suppressWarnings: E0806 }
tests:
  - name: declined
    mocks: { "http://trips.invalid/*": {}, "http://trips.invalid/charges": { status: 402 } }
    do: [{ send: { to: "direct:book", body: { id: t1 } } }]
"""

RELAY = """inline: |
  - beans: [{ name: db, type: drom.sqlite, properties: { file: "{{test.dir}}/shop.db" } }]
  - route: { id: billing, from: { uri: "outbox:orders", steps: [to: "webhook:http://billing.invalid/hook"] } }
tests:
  - name: an event is sent
    mocks: { "webhook:*": {} }
    do: [{ sql: "INSERT INTO outbox_orders (payload) VALUES ('tea')" }]
    expect: { mocks: { "webhook:*": { count: 1 } } }
"""

INLINE = """# orders
inline: |
  - beans:
      - name: shop
        type: drom.sqlite
        properties: { file: shop.db, init: "CREATE TABLE IF NOT EXISTS orders (id, token)" }
  - from:
      uri: direct:order
      steps:
        - to: "sql:INSERT INTO orders VALUES (:#id, :#token)"
        - filter:
            simple: "${body[id]} == 0"
            steps:
              - log: never
tests:
  - name: an order <is> stored
    do:
      - send: { to: direct:order, body: { id: 1, token: hush } }
"""

ON_SERVER = """
- beans:
    - name: shop
      type: drom.%s
      properties:
        { host: production.invalid, outbox: none,
          init: "CREATE TABLE IF NOT EXISTS orders (n SERIAL, item TEXT, at TIMESTAMP DEFAULT CURRENT_TIMESTAMP)" }
    - { name: inbox, type: drom.sqlIdempotentRepository }
- from:
    uri: rabbitmq:shop?addresses=broker.invalid&queues=orders
    steps:
      - unmarshal: { json: {} }
      - transacted:
          steps:
            - idempotentConsumer:
                simple: "${body[id]}"
                idempotentRepository: inbox
                steps:
                  - to: "sql:INSERT INTO orders (item) VALUES (:#item)"
                  - to: %s
- from:
    uri: outbox:orders
    steps:
      - to: kafka:orders?brokers=broker.invalid:9092
"""

RACE = """- beans: [{ name: shop, type: drom.%s, properties: { host: prod.invalid, init: CREATE TABLE IF NOT EXISTS orders (id INT) } }]
- from:
    uri: rabbitmq:shop?addresses=broker.invalid&queues=orders
    steps:
      - unmarshal: { json: {} }
      - transacted: {}
      - to: "sql:SELECT count(*) FROM orders?outputType=SelectOne&outputHeader=known"
      - filter: { simple: "${header.known} > 0", steps: [stop: {}] }
      - to: "sql:INSERT INTO orders VALUES (:#id)"
"""
