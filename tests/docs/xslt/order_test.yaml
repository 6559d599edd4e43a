routes: setHeader.yaml
tests:
  - name: the header fills the parameter
    do: [{ send: { route: shown, body: '<order total="7"/>' }, expect: { body: 7 EUR } }]
