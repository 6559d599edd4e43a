inline: |
  - beans:
      - name: shop
        type: drom.sqlite
        properties: { file: "{{test.dir}}/shop.db" }
  - route:
      id: put
      from:
        uri: direct:put
        steps:
          - to: "outbox:events?key=${header.key}&type=t"
  - route:
      id: relay
      from:
        uri: outbox:events?initialDelay=1ms
        steps:
          - to: mock:out
  - route:
      id: states
      from:
        uri: direct:states
        steps:
          - to: "sql:SELECT status, count(*) AS n FROM outbox_events GROUP BY status"
  - route:
      id: ages
      from:
        uri: direct:ages
        steps:
          - to: "sql:SELECT CAST(24 * (julianday('now') - julianday(created_at)) AS INTEGER) AS hours FROM outbox_events"
tests:
  - name: the clock of SQLite advances with the clock of the test
    do:
      - send: { to: direct:put, body: a1, headers: { key: a } }
      - advance: 61m
      - send: { to: direct:ages }
        expect: { body: [{ hours: 1 }] }
  - name: events go out in order per key
    do:
      - send: { to: direct:put, body: a1, headers: { key: a } }
      - send: { to: direct:put, body: a2, headers: { key: a } }
      - send: { to: direct:put, body: a3, headers: { key: a } }
    expect:
      mocks: { out: { count: 3, bodies: [a1, a2, a3] } }
      routes: { relay: { completed: 3 } }
  - name: a failing head of a key holds back its followers, not other keys
    mocks: { out: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:put, body: a1, headers: { key: a } }
      - advance: 100ms
      - send: { to: direct:put, body: a2, headers: { key: a } }
      - send: { to: direct:put, body: b1, headers: { key: b } }
      - advance: 5m
    expect:
      mocks: { out: { count: 3, bodiesInAnyOrder: [a1, a2, b1] } }
  - name: a wrong event is parked at once and does not come again
    mocks: { out: { failNext: 1, error: data } }
    do:
      - send: { to: direct:put, body: bad, headers: { key: a } }
      - advance: 1h
      - send: { to: direct:states }
        expect: { body: [{ status: parked, n: 1 }] }
    expect:
      mocks: { out: { count: 0 } }
      routes: { relay: { failed: 1 } }
