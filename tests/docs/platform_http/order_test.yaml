routes: order.yaml
tests:
  - name: the parameter of the path is a header
    do:
      - send: { route: order, headers: { id: "7" } }
        expect: { body: { id: "7" } }
