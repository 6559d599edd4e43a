inline: |
  - beans:
      - name: db
        type: drom.sqlite
        properties: { file: ":memory:", init: "CREATE TABLE t (n INTEGER)", outbox: none }
      - { name: sagas, type: drom.sqlSagaService, properties: { maxRetryAttempts: 3, retryDelay: 1m } }
  - from:
      uri: direct:order
      steps:
        - saga:
            name: order
            correlation: { constant: one }
            timeout: 5h
            completion: mock:done
            option: [{ key: item, simple: "${body}" }]
            steps:
              - sagaStep:
                  name: reserve
                  transacted: true
                  compensation: "sql:INSERT INTO t VALUES (-1)"
                  steps:
                    - to: "sql:INSERT INTO t VALUES (1)"
                    - validate: { simple: "${body} != 'sold out'" }
                    - filter: { simple: "${body} == 'sends'", steps: [to: "stub:any", to: "direct:sends"] }
              - sagaStep: { name: charge, action: "direct:charge", compensation: "direct:refund" }
              - sagaWait: { name: packed, timeout: 3h }
              - sagaStep:
                  name: ship
                  forwardOnly: true
                  steps: [setBody: { variable: packed }, to: "mock:ship"]
              - sagaWait: { name: later, timeout: 2d, onTimeout: continue }
              - sagaStep: { name: ask, action: "mock:ask" }
  - onException: { exception: [my.Handled], handled: { constant: true } }
  - from:
      uri: direct:charge
      steps:
        - filter: { simple: "${body} == 'slow'", steps: [delay: { constant: 36000000 }] }
        - filter: { simple: "${body} == 'handled'", steps: [throwException: { exceptionType: my.Handled, message: declined }] }
        - filter: { simple: "${body} == 'block'", steps: [saga: { compensation: "mock:never" }, to: "mock:never"] }
        - to: mock:charge
        - removeHeaders: { pattern: "*" }
        - setBody: { constant: receipt }
  - from:
      uri: direct:refund
      steps:
        - setBody: { simple: "${body}/${header.item}/${exchangeProperty.SagaResult}" }
        - to: mock:refund
  - from: { uri: "direct:sends", steps: [to: "mock:never?transacted=true"] }
  - from:
      uri: direct:outlived
      steps:
        - saga:
            name: a-saga-whose-call-ends-before-its-work
            correlation: { constant: one }
            steps:
              - sagaStep:
                  name: a
                  steps:
                    - circuitBreaker:
                        resilience4jConfiguration: { timeoutEnabled: true, timeoutDuration: 1000, timeoutCancelRunningFuture: false }
                        steps: [delay: { constant: 60000 }, log: "late in ${routeId}"]
  - from: { uri: "direct:packed", steps: [to: "saga:signal?name=order&event=packed&correlation=one"] }
  - from: { uri: "direct:cancel", steps: [to: "saga:compensate?name=order&correlation=one"] }
  - from: { uri: "direct:rows", steps: [to: "sql:SELECT count(*) || ' sum ' || coalesce(sum(n), 0) FROM t?outputType=SelectOne"] }
  - from: { uri: "direct:rollback", steps: [transacted: {}, toD: "direct:${body}", rollback: { markRollbackOnly: true }] }
  - from: { uri: "direct:late", steps: [transacted: {}, to: "sql:INSERT INTO t VALUES (1)", to: "direct:block"] }
  - from: { uri: "direct:block", steps: [saga: { compensation: "mock:undo", completion: "mock:done" }, to: "log:act"] }
  - from:
      uri: direct:manual
      steps:
        - saga:
            name: manual
            correlation: { constant: one }
            completionMode: MANUAL
            steps:
              - sagaStep: { name: a, action: "mock:a", maxAttempts: 2, completion: "mock:done" }
  - from: { uri: "direct:complete", steps: [to: "saga:complete?name=manual&correlation=one"] }
tests:
  - name: signals and timers lead to the end, and duplicates change nothing
    do:
      - { send: { to: "direct:order", body: x }, expect: { headers: { SagaStatus: waiting } } }
      - send: { to: "direct:packed", body: box }
      - send: { to: "direct:packed", body: again }
      - { send: { to: "direct:cancel" }, expect: { headers: { SagaStatus: waiting } } }
      - advance: 47h
      - { send: { to: "direct:order", body: x }, expect: { headers: { SagaStatus: waiting } } }
      - advance: 2h
      - send: { to: "direct:packed", body: late }
      - { send: { to: "direct:order", body: x }, expect: { headers: { SagaStatus: completed } } }
      - { send: { to: "direct:rows" }, expect: { body: 1 sum 1 } }
    expect:
      mocks: { charge: { count: 1 }, ship: { bodies: [box] }, ask: { count: 1 }, done: { count: 1 }, refund: { count: 0 } }
  - name: an early signal is kept, unless its transaction rolls back
    do:
      - send: { to: "direct:rollback", body: packed }
      - send: { to: "direct:packed", body: box }
      - send: { to: "direct:order", body: x }
    expect:
      mocks: { ship: { bodies: [box] } }
  - name: a wait that times out compensates, with input, options and result
    do:
      - send: { to: "direct:order", body: x }
      - advance: 4h
      - { send: { to: "direct:rows" }, expect: { body: 2 sum 0 } }
    expect:
      mocks: { refund: { bodies: [x/x/receipt] }, done: { count: 0 } }
      log: ["(order/one) is compensated: the wait 'packed' has timed out"]
  - name: a transacted step that fails is rolled back and not compensated
    do:
      - { send: { to: "direct:order", body: sold out }, expect: { headers: { SagaStatus: compensated } } }
      - { send: { to: "direct:rows" }, expect: { body: 0 sum 0 } }
  - name: a transacted step does not commit with a send that can be lost
    do:
      - { send: { to: "direct:order", body: sends }, expect: { headers: { SagaStatus: compensated } } }
      - { send: { to: "direct:rows" }, expect: { body: 0 sum 0 } }
    expect:
      log: ["can lose its send to 'mock:never"]
  - name: work that outlives its call still knows its saga
    do:
      - send: { to: "direct:outlived" }
      - advance: 2m
    expect:
      log: [late in a-saga-whose-call-ends-before-its-work]
  - name: a handled error compensates its own step too
    do:
      - { send: { to: "direct:order", body: handled }, expect: { headers: { SagaStatus: compensated, SagaError: "charge: declined" } } }
    expect:
      mocks: { refund: { count: 1 } }
  - name: the timeout does not wait for an action, whose late success counts for nothing
    do:
      - { send: { to: "direct:order", body: slow }, expect: { headers: { SagaStatus: running } } }
      - advance: 6h
      - { send: { to: "direct:rows" }, expect: { body: 2 sum 0 } }
      - advance: 6h
      - { send: { to: "direct:order", body: x }, expect: { headers: { SagaStatus: compensated } } }
    expect:
      mocks: { charge: { count: 1 }, refund: { count: 1 } }
      log: ["(order/one) is compensated: the timeout of the saga has passed"]
  - name: an outage uses no attempts
    mocks: { refund: { failNext: 20, error: not_connected } }
    do:
      - { send: { to: "direct:cancel" }, expect: { error: transient } }
      - send: { to: "direct:order", body: x }
      - { send: { to: "direct:cancel" }, expect: { headers: { SagaStatus: compensating } } }
      - advance: 1h
      - { send: { to: "direct:cancel" }, expect: { headers: { SagaStatus: compensated } } }
    expect:
      log: [/charge/undo has failed and is repeated]
  - name: a forward-only step with an unknown outcome is parked, never compensated
    mocks: { ship: { failNext: 10000, error: timeout } }
    do:
      - send: { to: "direct:order", body: x }
      - send: { to: "direct:packed", body: box }
      - advance: 25h
      - { send: { to: "direct:cancel" }, expect: { headers: { SagaStatus: completion_failed } } }
    expect:
      mocks: { refund: { count: 0 } }
  - name: a forward-only step that is refused turns the saga back
    mocks: { ship: { failNext: 1, error: rejected } }
    do:
      - send: { to: "direct:order", body: x }
      - send: { to: "direct:packed", body: box }
    expect:
      mocks: { refund: { count: 1 } }
  - name: a rollback starts no named saga and compensates a block
    do:
      - send: { to: "direct:rollback", body: order }
      - send: { to: "direct:rollback", body: block }
      - advance: 1m
    expect:
      mocks: { charge: { count: 0 }, undo: { count: 1 }, done: { count: 0 } }
  - name: a block does not wait for its own SQLite transaction
    do:
      - { send: { to: "direct:late" }, expect: { error: config } }
  - name: a block cannot join a named saga
    do:
      - send: { to: "direct:order", body: block }
    expect:
      mocks: { never: { count: 0 } }
      log: [cannot join the named saga]
  - name: a manual saga repeats its action and waits for its completion
    mocks: { a: { failNext: 1, error: transient } }
    do:
      - { send: { to: "direct:manual" }, expect: { headers: { SagaStatus: running } } }
      - advance: 1h
      - { send: { to: "direct:manual" }, expect: { headers: { SagaStatus: waiting } } }
      - send: { to: "direct:complete" }
    expect:
      mocks: { a: { count: 1 }, done: { count: 1 } }
