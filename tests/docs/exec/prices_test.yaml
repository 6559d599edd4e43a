routes: prices.yaml
properties: { drom.exec.allow: /usr/bin/python3 }
tests:
  - name: the worker adds the total
    do:
      - send: { to: "direct:price", body: '{"count": 2, "cents": 150}' }
        expect: { body: { count: 2, cents: 150, total: 300 } }
