routes: hooks.yaml
tests:
  - name: the route reads the signed id
    do:
      - send: { route: hooks, headers: { CamelLogin: { id: e-1 } } }
        expect: { body: got e-1 }
