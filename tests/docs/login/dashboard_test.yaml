routes: dashboard.yaml
tests:
  - name: the route reads the claims
    do:
      - send: { route: route1, headers: { CamelLogin: { sub: ada } } }
        expect: { body: hello ada }
