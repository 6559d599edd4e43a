routes: to.yaml
tests:
  - name: each item gets a line
    do:
      - send: { route: shown, body: '{"customer": "A & B", "items": [{"count": 2, "name": "tea"}]}' }
        expect: { body: "<p>Dear A &amp; B,</p>\n<p>2 × tea</p>\n" }
