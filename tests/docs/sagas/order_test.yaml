routes: order.yaml
tests:
  - name: a packed order is shipped, and one that is not is refunded
    do:
      - send: { to: direct:order, headers: { order: a } }
      - send: { to: direct:order, headers: { order: b } }
      - send: { to: direct:packed, headers: { order: a }, body: box }
      - advance: 31m
    expect:
      mocks: { ship: { bodies: [box] }, refund: { count: 1 } }
      log: [order a is waiting]
