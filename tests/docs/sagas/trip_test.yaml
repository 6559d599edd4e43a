routes: trip.yaml
tests:
  - name: a trip above the limit is compensated, and a repeated request books nothing
    do:
      - { send: { route: book, body: '{"id": "t1", "total": 800}' }, expect: { body: completed } }
      - { send: { route: book, body: '{"id": "t1", "total": 800}' }, expect: { body: completed } }
      - { send: { route: book, body: '{"id": "t2", "total": 5000}' }, expect: { body: compensated } }
    expect:
      mocks: { "log:book-flight": { count: 2 }, "log:refund": { count: 1 }, "log:cancel-hotel": { count: 1 }, "log:cancel-flight": { count: 1 } }
