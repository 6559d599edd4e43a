routes: trip.yaml
tests:
  - name: an approved trip is charged, and one that nobody approves ends at its deadline
    do:
      - send: { to: direct:book, body: { id: a, legs: [LIS, BER], total: 1500, deadline: 3d } }
      - send: { to: direct:book, body: { id: b, legs: [OSL], total: 1500, deadline: 3d } }
      - send: { to: direct:approve, headers: { id: a } }
      - advance: 4d
      - { send: { to: direct:status, headers: { id: a } }, expect: { body: [LIS, BER] } }
      - { send: { to: direct:status, headers: { id: b } }, expect: { headers: { SagaStatus: compensated } } }
    expect:
      mocks: { charge: { count: 1 }, remind: { count: 1 }, free-seat: { bodies: [OSL] }, free-room: { count: 1 } }
