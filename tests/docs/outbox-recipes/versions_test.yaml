routes: versions.yaml
properties: { database: "sqlite:///{{test.dir}}/app.db" }
tests:
  - name: an old event arrives in the new shape, before a new one of its key
    mocks: { "https://example.com/events": {} }
    do:
      - sql: |
          INSERT INTO outbox_events (key, type, payload) VALUES
            ('7', 'order.placed', '{"id": 7, "cents": 250}'), ('7', 'order.placed.v2', '{"id": 7, "total": {"cents": 1, "currency": "NOK"}}')
    expect:
      mocks:
        https://example.com/events:
          headers: { eventType: order.placed.v2 }
          bodies: [{ id: 7, total: { cents: 250, currency: EUR } }, { id: 7, total: { cents: 1, currency: NOK } }]
