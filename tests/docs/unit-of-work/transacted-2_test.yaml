routes: [transacted-2.yaml, ../shop.yaml]
inline: |
  - route:
      from:
        uri: direct:count
        steps:
          - to: sql:SELECT count(*) AS n FROM shipments?outputType=SelectOne
tests:
  - name: an event that comes twice ships once
    do:
      - send: { to: direct:shown, body: { order: 7 }, headers: { outbox.eventId: e1 } }
      - send: { to: direct:shown, body: { order: 7 }, headers: { outbox.eventId: e1 } }
      - send: { to: direct:shown, body: { order: 8 }, headers: { outbox.eventId: e2 } }
      - send: { to: direct:count }
        expect: { body: 2 }
