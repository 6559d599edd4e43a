routes: parcels.yaml
tests:
  - name: a duplicate opens no second group
    do:
      - send: { to: direct:packed, body: a, headers: { order: 1, eventId: a } }
      - send: { to: direct:packed, body: b, headers: { order: 1, eventId: b } }
      - send: { to: direct:packed, body: c, headers: { order: 1, eventId: c } }
      - send: { to: direct:packed, body: c, headers: { order: 1, eventId: c } }
      - advance: 3h
    expect: { routes: { route2: { completed: 1 } } }
