routes: charges.yaml
tests:
  - name: a repeat gets the first answer
    do:
      - send: { route: charge, headers: { Idempotency-Key: 7f3a }, body: '{"amount": 5}' }
        expect: { body: { id: 1, amount: 5 } }
      - send: { route: charge, headers: { Idempotency-Key: 7f3a }, body: '{"amount": 5}' }
        expect: { body: { id: 1, amount: 5 } }
