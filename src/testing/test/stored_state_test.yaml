inline: |
  - beans:
      - name: db
        type: drom.sqlite
        properties: { file: ":memory:", outbox: sends, init: "CREATE TABLE stock (item TEXT, amount INTEGER CHECK (amount >= 0))" }
      - { name: sagas, type: drom.sqlSagaService }
  - from:
      uri: direct:order
      steps:
        - transacted:
            steps:
              - to: { uri: "http://shop.invalid/news", pattern: InOnly }
              - to: "outbox:orders?type=Placed"
              - to: "sql:UPDATE stock SET amount = amount - 1 WHERE item = :#item"
  - from: { uri: "outbox:orders", steps: [to: "http://shop.invalid/orders"] }
  - from: { uri: "seda:later", steps: [delay: { constant: 20000 }, to: "sql:DELETE FROM stock"] }
  - from:
      uri: direct:trip
      steps:
        - saga:
            name: trip
            correlation: { simple: "${body}" }
            steps:
              - sagaStep: { name: pay, action: "http://shop.invalid/pay" }
              - sagaWait: { name: rest, timeout: 10s, onTimeout: continue }
tests:
  - name: rows, events and a deferred send are those of the commit
    mocks: { "http://shop.invalid/*": {} }
    do:
      - sql: INSERT INTO stock VALUES ('tea', 1); INSERT INTO stock VALUES ('rum', NULL)
        dataSource: db
      - send: { to: direct:order, body: { item: tea }, key: k1, headers: { shop: north } }
      - { send: { to: direct:order, body: { item: tea } }, expect: { error: rejected } }
      - advance: 1s
    expect:
      mocks: { "http://shop.invalid/news": { count: 1 } }
      sql:
        - { query: SELECT * FROM stock ORDER BY item, rows: [[rum, null], { amount: 0 }] }
        - { query: SELECT count(*) FROM stock, dataSource: db, rows: [2] }
      outbox:
        orders: { count: 1, events: [{ type: Placed, key: k1, body: { item: tea }, headers: { shop: north }, state: sent }] }
  - name: a send is captured also if all writes of its transaction are mocked
    mocks: { "http://shop.invalid/*": {}, "outbox:orders": {}, "sql:UPDATE stock *": {} }
    do: [send: { to: direct:order, body: { item: tea } }]
    expect:
      mocks: { "http://shop.invalid/news": { count: 1 } }
      outbox: { sends: { events: [{ state: sent }] } }
  - name: events are in the order of writing, whatever their state
    mocks: { "http://shop.invalid/*": {}, "http://shop.invalid/orders": { failNext: 1, error: rejected } }
    do:
      - send: { to: "outbox:orders", key: a }
      - send: { to: "outbox:orders", key: b }
    expect: { outbox: { orders: { events: [{ key: a, state: parked }, { key: b, state: sent }] } } }
  - name: a query is repeated until it holds
    do:
      - sql: INSERT INTO stock VALUES ('tea', 1)
      - send: { to: seda:later, pattern: InOnly }
    expect: { sql: [{ query: SELECT * FROM stock, count: 0 }] }
  - name: the status of a saga is waited for
    mocks: { "http://shop.invalid/pay": { failNext: 1, error: 402 } }
    do: [send: { to: direct:trip, body: t1 }, send: { to: direct:trip, body: t2 }]
    expect: { sagas: { trip/t1: compensated, trip/t2: completed } }
