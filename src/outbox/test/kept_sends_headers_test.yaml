# Options of an endpoint may look at what producers never send on.
inline: |
  - beans:
      - name: shop
        type: drom.sqlite
        properties:
          file: "{{test.dir}}/shop.db"
          init: CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, item TEXT NOT NULL)
          outbox: sends
  - route:
      from:
        uri: direct:store
        steps:
          - transacted:
              steps:
                - to: "sql:INSERT INTO orders (item) VALUES (:#item)"
                - to: mock:broker?transacted=true
  - route:
      id: relay
      from:
        uri: outbox:sends
        steps:
          - sendCaptured: {}
  - onException:
      exception: java.lang.Exception
      redeliveryPolicy: { maximumRedeliveries: 1, redeliveryDelay: 10 }
tests:
  - name: a kept send has the metadata of its message, at each attempt
    mocks: { broker: { failNext: 1, error: transient } }
    do:
      - send:
          to: direct:store
          body: { item: tea }
          headers: { tenant: acme, kafka.key: k1, outbox.type: order.created, kept.kafka.key: forged }
      - advance: 1s
    expect:
      mocks: { broker: { count: 1, headers: { tenant: acme, kafka.key: k1, outbox.type: order.created } } }
      routes: { relay: { completed: 1, redelivered: 1 } }
