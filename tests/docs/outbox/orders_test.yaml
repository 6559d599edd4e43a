routes: orders.yaml
tests:
  - name: an order is announced, and one that cannot be stored is not
    do:
      - send: { route: accept, body: '{"id": 42, "item": "tea"}' }
      - { send: { route: accept, body: '{"id": 42, "item": "rum"}' }, expect: { error: rejected } }
    expect:
      outbox:
        orders: { events: [{ type: order.created, key: "42", body: { id: 42, item: tea }, state: sent }] }
      log: [order.created]
