routes: vip.yaml
tests:
  - name: a large order is logged and reshaped
    do:
      - send: { to: direct:order, body: '{"customer": {"name": "ada"}, "total": 120}' }
        expect: { body: { to: ada, due: 120 } }
    expect:
      log: [large order of ada]
