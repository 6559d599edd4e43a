inline: |
  - beans:
      - name: db
        type: drom.sqlite
        properties: { file: "{{test.dir}}/db", init: "CREATE TABLE effects (n integer)" }
      - { name: keys, type: drom.idempotencyKeys, properties: { retention: 5m } }
  - onException:
      exception: [transient]
      redeliveryPolicy: { maximumRedeliveries: 1 }
  - onException:
      exception: [rejected]
      handled: { constant: true }
      steps:
        - setHeader: { name: CamelHttpResponseCode, constant: 402 }
        - setBody: { constant: declined }
  - route:
      id: pay
      from:
        uri: platform-http:/pay?idempotencyKeys=keys
        steps:
          - to: "sql:INSERT INTO effects VALUES (1)"
          - to: mock:bank
          - to: direct:count
          - stop: {}
  - from:
      uri: direct:count
      steps:
        - to: "sql:SELECT count(*) || ' paid' FROM effects?outputType=SelectOne"
  - route:
      id: slow
      from:
        uri: platform-http:/slow?idempotencyKeys=keys
        steps:
          - delay: { constant: 1m }
          - to: "sql:SELECT running_until > unixepoch() * 1000 FROM drom_http_key?outputType=SelectOne"
tests:
  - name: an answer is kept until the end of its retention
    do:
      - { send: { route: pay, headers: { Idempotency-Key: a } }, expect: { body: 1 paid } }
      - advance: 4m
      - { send: { route: pay, headers: { Idempotency-Key: a } }, expect: { body: 1 paid, headers: { Idempotent-Replayed: "true" } } }
      - advance: 3m
      - { send: { route: pay, headers: { Idempotency-Key: a } }, expect: { body: 2 paid } }
  - name: a redelivery is a new transaction under the same claim
    mocks: { bank: { failNext: 1 } }
    do:
      - { send: { route: pay, headers: { Idempotency-Key: a } }, expect: { body: 1 paid } }
      - { send: { route: pay, headers: { Idempotency-Key: a } }, expect: { body: 1 paid } }
    expect: { routes: { pay: { redelivered: 1 } } }
  - name: a refusal that has written nothing is not kept
    mocks: { bank: { failNext: 1, error: rejected } }
    do:
      - { send: { route: pay, headers: { Idempotency-Key: a } }, expect: { body: declined, headers: { CamelHttpResponseCode: 402 } } }
      - { send: { to: "direct:count" }, expect: { body: 0 paid } }
      - { send: { route: pay, headers: { Idempotency-Key: a } }, expect: { body: 1 paid } }
  - name: a slow request renews its lease
    do:
      - { send: { route: slow, headers: { Idempotency-Key: a } }, expect: { body: 1 } }
