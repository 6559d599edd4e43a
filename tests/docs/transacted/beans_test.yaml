routes: beans.yaml
inline: |
  - route:
      from:
        uri: direct:order
        steps:
          - transacted:
              steps:
                - to: sql:CREATE TABLE IF NOT EXISTS done (id INTEGER)
                - to: seda:announce
  - route:
      from:
        uri: seda:announce
        steps:
          - to: mock:out
tests:
  - name: the relay that comes with the option delivers the send
    do:
      - send: { to: direct:order, body: tea, pattern: InOnly }
    expect:
      mocks: { out: { bodies: [tea] } }
      routes: { outbox-shop_sends: { completed: 1 } }
