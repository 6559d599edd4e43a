inline: |
  - beans:
      - name: shop
        type: drom.sqlite
        properties:
          file: "{{test.dir}}/shop.db"
          init: CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, item TEXT NOT NULL UNIQUE)
          outbox: sends
  - route:
      id: store
      from:
        uri: direct:store
        steps:
          - transacted:
              steps:
                - setHeader: { name: tenant, constant: acme }
                - to: mock:broker?transacted=true
                - to: "sql:INSERT INTO orders (item) VALUES (:#item)"
                - to: mock:risky
          - to: mock:after
  - route:
      id: announce
      from:
        uri: direct:announce
        steps:
          - transacted:
              steps:
                - to: mock:broker?transacted=true
  - route:
      id: rows
      from:
        uri: direct:rows
        steps:
          - to: "sql:SELECT (SELECT count(*) FROM orders) AS orders, (SELECT count(*) FROM outbox_sends) AS kept, (SELECT count(*) FROM outbox_sends WHERE status = 'sent') AS sent?outputType=SelectOne"
  - route:
      id: calls
      from:
        uri: direct:calls
        steps:
          - transacted:
              steps:
                - to: "sql:INSERT INTO orders (item) VALUES (:#item)"
                - to: { uri: "http://127.0.0.1:9/by-step", pattern: InOnly }
                - to: http://127.0.0.1:9/by-endpoint?exchangePattern=InOnly
  - route:
      id: asks
      from:
        uri: direct:asks
        steps:
          - transacted:
              steps:
                - to: "sql:INSERT INTO orders (item) VALUES (:#item)"
                - to: { uri: "http://127.0.0.1:9/by-endpoint?exchangePattern=InOnly", pattern: InOut }
  - route:
      id: types
      from:
        uri: direct:types
        steps:
          - to: sql:SELECT type FROM outbox_sends ORDER BY type
tests:
  - name: a send is a row of the transaction, and its relay sends it
    do:
      - send: { to: direct:store, body: { item: tea } }
      - advance: 1s
      - send: { to: direct:rows }
        expect: { body: { orders: 1, kept: 1, sent: 1 } }
    expect:
      mocks: { broker: { count: 1, bodies: [{ item: tea }], headers: { tenant: acme } } }
      routes: { outbox-sends: { completed: 1 } }
  - name: options of the target see metadata of the message, which is not sent on
    do:
      - send: { to: direct:store, body: { item: tea }, headers: { kafka.key: ada, kafka.offset: 7, Authorization: secret } }
      - advance: 1s
    expect:
      mocks: { broker: { headers: { kafka.key: ada, kafka.offset: 7, tenant: acme } } }
  - name: a rollback keeps no send
    mocks: { risky: { failNext: 1, error: data } }
    do:
      - send: { to: direct:store, body: { item: tea } }
        expect: { error: data }
      - advance: 1s
      - send: { to: direct:rows }
        expect: { body: { orders: 0, kept: 0, sent: 0 } }
    expect:
      mocks: { broker: { count: 0 } }
  - name: a target that is away does not fail the transaction, and gets the message later
    mocks: { broker: { failNext: 2, error: not_connected } }
    do:
      - send: { to: direct:store, body: { item: tea } }
      - advance: 5m
    expect:
      mocks: { after: { count: 1 }, broker: { count: 1 } }
      routes: { store: { completed: 1 }, outbox-sends: { completed: 1, failed: 2 } }
  - name: messages without a key keep the order of their endpoint
    do:
      - send: { to: direct:store, body: { item: a } }
      - send: { to: direct:store, body: { item: b } }
      - send: { to: direct:store, body: { item: c } }
      - advance: 1s
    expect:
      mocks: { broker: { bodies: [{ item: a }, { item: b }, { item: c }] } }
  - name: a block that touches no database has nothing to keep it with
    do:
      - send: { to: direct:announce, body: { item: tea } }
      - send: { to: direct:rows }
        expect: { body: { orders: 0, kept: 0, sent: 0 } }
    expect:
      mocks: { broker: { count: 1 } }
  - name: an http request whose answer nobody wants is kept although the server is away
    do:
      - send: { to: direct:calls, body: { item: tea } }
      - send: { to: direct:rows }
        expect: { body: { orders: 1, kept: 2, sent: 0 } }
      - send: { to: direct:types }
        expect: { body: [{ type: "http://127.0.0.1:9/by-endpoint" }, { type: "http://127.0.0.1:9/by-step" }] }
  - name: an http request whose answer is wanted is sent at once, and fails the transaction
    do:
      - send: { to: direct:asks, body: { item: tea } }
        expect: { error: not_connected }
      - send: { to: direct:rows }
        expect: { body: { orders: 0, kept: 0, sent: 0 } }
