# Retries and the dead letter endpoint of one transacted block.
inline: |
  - beans:
      - name: db
        type: drom.sqlite
        properties: { file: "{{test.dir}}/shop.db", init: "create table if not exists lines (item text)" }
  - onException:
      exception: [java.lang.Exception]
      redeliveryPolicy: { maximumRedeliveries: 1 }
      handled: true
      steps: [to: "mock:clause"]
  - route:
      id: store
      from:
        uri: direct:store
        steps:
          - to: mock:before
          - transacted:
              redeliveryPolicy: { maximumRedeliveries: 2, redeliveryDelay: 10ms }
              deadLetterUri: direct:dead
              steps:
                - to: "sql:insert into lines values (:#${body})"
                - setBody: { constant: changed }
                - to: { uri: "mock:check", id: check }
          - to: mock:after
  - from:
      uri: direct:dead
      steps: [to: "mock:dead", to: "direct:count", to: "mock:rows"]
  - from:
      uri: direct:count
      steps:
        - to: "sql:select count(*) from lines?outputType=SelectOne"
  - route:
      id: retry
      from:
        uri: direct:retry
        steps:
          - transacted: { redeliveryPolicy: { maximumRedeliveries: 3 } }
          - to: mock:check
  - from:
      uri: direct:original
      steps:
        - setBody: { constant: changed }
        - transacted: { deadLetterUri: "mock:dead", useOriginalMessage: true, steps: [to: "mock:check"] }
  - from:
      uri: direct:parts
      steps:
        - split:
            tokenize: ","
            steps:
              - transacted: { deadLetterUri: "mock:dead", steps: [to: "mock:check"] }
  - route:
      errorHandler: { noErrorHandler: {} }
      from:
        uri: direct:outer
        steps:
          - transacted: { steps: [to: "direct:store"] }
  - from: { uri: "direct:alone", steps: [to: "direct:store"] }
tests:
  - name: each attempt is a transaction of its own
    mocks: { check: { failNext: 2 } }
    do:
      - send: { to: direct:store, body: pen }
      - { send: { to: direct:count }, expect: { body: 1 } }
    expect:
      mocks: { before: { count: 1 }, after: { count: 1 }, dead: { count: 0 } }
      routes: { store: { redelivered: 2 } }
  - name: the dead letter follows the rollback, is the input of the block, and says why
    mocks: { check: { failNext: 3 } }
    do:
      - send: { to: direct:store, body: pen, headers: { deadLetterId: stale, deadLetterRoute: forged } }
        expect: { headers: { deadLetterReason: null } }
    expect:
      log: ["sent a dead letter to direct://dead: failed at store/check after 2 redeliveries [transient]"]
      mocks:
        dead:
          bodies: [pen]
          headers:
            deadLetterReason: injected by the test
            deadLetterKind: transient
            deadLetterRoute: store
            deadLetterStep: store/check
            deadLetterOrigin: direct:store
        rows: { bodies: [0] }
        after: { count: 0 }
        clause: { count: 0 }
  - name: without a dead letter endpoint the route gets the error, and repeats nothing
    mocks: { check: { failNext: 4 } }
    do: [{ send: { to: direct:retry, body: pen } }]
    expect:
      mocks: { clause: { count: 1 }, check: { count: 0 } }
      routes: { retry: { redelivered: 3 } }
  - name: the dead letter can be the original message
    mocks: { check: { failNext: 1 } }
    do: [{ send: { to: direct:original, body: pen } }]
    expect: { mocks: { dead: { bodies: [pen] } } }
  - name: a dead letter endpoint that fails leaves the message with its sender
    mocks: { check: { failNext: 1 }, dead: { failNext: 1 } }
    do: [{ send: { to: direct:original, body: pen }, expect: { error: transient, message: dead letter endpoint } }]
  - name: a part of a split is given up alone
    mocks: { check: { failNext: 1 } }
    do: [{ send: { to: direct:parts, body: "a,b,c", pattern: InOnly } }]
    expect: { mocks: { dead: { bodies: [a] }, check: { bodies: [b, c] } } }
  - name: in the transaction of a caller the error goes to that caller
    mocks: { check: { failNext: 1 } }
    do:
      - { send: { to: direct:outer, body: pen }, expect: { error: transient } }
      - { send: { to: direct:count }, expect: { body: 0 } }
    expect:
      log: [do not act inside the transaction of its caller]
      mocks: { dead: { count: 0 } }
