routes: limit.yaml
failOnWarning: true
tests:
  - name: a number in a text counts, and another text is refused
    do:
      - send: { to: direct:charge, body: { total: "800.00" } }
        expect: { body: charged }
      - send: { to: direct:charge, body: { total: $5000 } }
        expect: { error: E0803 }
