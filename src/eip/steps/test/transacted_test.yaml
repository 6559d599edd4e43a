inline: |
  - beans:
      - name: shop
        type: drom.sqlite
        properties:
          file: "{{test.dir}}/shop.db"
          init: CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, item TEXT NOT NULL UNIQUE)
      - name: inbox
        type: drom.sqlIdempotentRepository
        properties: { dataSource: shop }
  - onException:
      exception: [transient]
      redeliveryPolicy: { maximumRedeliveries: 2, redeliveryDelay: 10s }
  - route:
      id: store
      from:
        uri: direct:store
        steps:
          - transacted:
              steps:
                - to: "sql:INSERT INTO orders (item) VALUES (:#item)"
                - to: "outbox:events?type=order.created"
                - to: mock:risky
  - route:
      id: ship
      from:
        uri: direct:ship
        steps:
          - transacted:
              steps:
                - idempotentConsumer:
                    simple: "${header.id}"
                    idempotentRepository: inbox
                    steps:
                      - to: "sql:INSERT INTO orders (item) VALUES (:#${header.id})"
  - route:
      id: count
      from:
        uri: direct:count
        steps:
          - to: "sql:SELECT (SELECT count(*) FROM orders) AS orders, (SELECT count(*) FROM outbox_events) AS events?outputType=SelectOne"
tests:
  - name: a commit keeps the row and its event
    do:
      - send: { to: direct:store, body: { item: tea } }
      - send: { to: direct:count }
        expect: { body: { orders: 1, events: 1 } }
  - name: a failure that stays leaves nothing behind
    mocks: { risky: { failNext: 9, error: transient } }
    do:
      - send: { to: direct:store, body: { item: tea } }
        expect: { error: transient }
      - send: { to: direct:count }
        expect: { body: { orders: 0, events: 0 } }
    expect:
      routes: { store: { failed: 1, redelivered: 2 } }
  - name: a redelivery runs the whole unit again, so that its row is there once
    mocks: { risky: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:store, body: { item: tea } }
      - send: { to: direct:count }
        expect: { body: { orders: 1, events: 1 } }
    expect:
      routes: { store: { completed: 1, redelivered: 1 } }
  - name: a constraint rolls back the event as well
    do:
      - send: { to: direct:store, body: { item: tea } }
      - send: { to: direct:store, body: { item: tea } }
        expect: { error: rejected }
      - send: { to: direct:count }
        expect: { body: { orders: 1, events: 1 } }
  - name: the inbox lets a message through once
    do:
      - send: { to: direct:ship, headers: { id: m1 } }
      - send: { to: direct:ship, headers: { id: m1 } }
      - send: { to: direct:ship, headers: { id: m2 } }
      - send: { to: direct:count }
        expect: { body: { orders: 2, events: 0 } }
