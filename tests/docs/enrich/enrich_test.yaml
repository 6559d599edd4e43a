routes: enrich.yaml
tests:
  - name: the reply is merged into the message
    do:
      - send: { to: direct:in, body: '{"name": "Ada"}' }
        expect: { body: { name: Ada, city: Bath } }
