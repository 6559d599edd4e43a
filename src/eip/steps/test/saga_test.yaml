inline: |
  - beans:
      - name: db
        type: drom.sqlite
        properties: { file: "{{test.dir}}/t.db", init: "CREATE TABLE t (n INTEGER)" }
      - name: sagas
        type: org.apache.camel.saga.InMemorySagaService
        properties: { maxRetryAttempts: 2, maxSagas: 2, maxSteps: 4 }
  - route:
      id: act
      from:
        uri: direct:act
        steps:
          - saga:
              propagation: MANDATORY
              compensation: direct:undo
              completion: direct:done
              option: [{ key: what, simple: "${body}" }]
          - to: mock:act
  - route:
      id: undo
      from:
        uri: direct:undo
        steps:
          - setBody: { simple: "${body}${header.what}" }
          - to: "sql:INSERT INTO t VALUES (1)"
          - to: mock:undo
  - route:
      id: done
      from:
        uri: direct:done
        steps:
          - setBody: { simple: "${header.what}" }
          - to: "sql:INSERT INTO t VALUES (1)"
          - to: mock:done
  - route:
      id: all
      from:
        uri: direct:all
        steps:
          - saga:
              steps:
                - split:
                    simple: "${body}"
                    stopOnException: true
                    steps:
                      - to: direct:act
          - to: mock:last
  - route:
      id: handled
      from:
        uri: direct:handled
        steps:
          - onException: { exception: [transient], handled: { constant: true } }
          - saga: {}
          - to: direct:act
          - to: mock:last
  - route:
      id: cleared
      from:
        uri: direct:cleared
        steps:
          - saga: {}
          - removeHeaders: "*"
          - removeProperties: "*"
          - to: direct:act
  - route:
      id: outer
      from:
        uri: direct:outer
        steps:
          - saga: {}
          - toD: direct:${body}
          - to: mock:last
  - route:
      id: new
      from:
        uri: direct:new
        steps:
          - saga: { propagation: REQUIRES_NEW }
          - to: direct:act
  - route:
      id: outside
      from:
        uri: direct:outside
        steps:
          - saga: { propagation: NOT_SUPPORTED }
          - to: direct:act
  - route:
      id: never
      from:
        uri: direct:never
        steps:
          - saga: { propagation: NEVER }
  - route:
      id: supports
      from:
        uri: direct:supports
        steps:
          - saga: { propagation: SUPPORTS, completion: mock:done }
  - route:
      id: manual
      from:
        uri: direct:manual
        steps:
          - saga: { completionMode: MANUAL, timeout: 1m }
          - to: direct:act
  - route:
      id: queued
      from:
        uri: direct:queued
        steps:
          - to: direct:manual
          - to: { uri: seda:end, pattern: InOnly }
  - route:
      id: end
      from:
        uri: seda:end
        steps:
          - delay: { simple: "${header.wait ?: 0}" }
          - toD: saga:${body}
  - route:
      id: late
      from:
        uri: direct:late
        steps:
          - saga: { timeout: 1s }
          - to: direct:act
          - delay: { constant: 2000 }
          - split:
              simple: "${body}"
              stopOnException: true
              steps:
                - to: direct:act
  - route:
      id: unit
      from:
        uri: direct:unit
        steps:
          - transacted: {}
          - to: "sql:INSERT INTO t VALUES (1)"
          - to: direct:new
          - to: mock:last
  - route:
      id: guarded
      from:
        uri: direct:guarded
        steps:
          - saga: { compensation: direct:service }
          - to: direct:service
  - route:
      id: service
      from:
        uri: direct:service
        steps:
          - throttle: { constant: 1, mode: ConcurrentRequests }
          - throttle: { constant: 1, timePeriodMillis: 1m, rejectExecution: true }
          - circuitBreaker:
              resilience4jConfiguration: { slidingWindowSize: 1, waitDurationInOpenState: 10m, throwExceptionWhenHalfOpenOrOpenState: true }
              steps:
                - to: mock:service
tests:
  - name: a success calls the completions in reverse order
    do:
      - send: { to: direct:all, body: [a, b] }
    expect:
      mocks: { done: { bodies: [b, a] }, undo: { count: 0 } }
  - name: a saga without participants succeeds
    do:
      - send: { to: direct:all, body: [] }
    expect:
      mocks: { last: { count: 1 }, done: { count: 0 } }
  - name: a failure after the block compensates in reverse order before the reply
    mocks: { last: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:all, body: [a, b, c] }
        expect: { error: transient }
    expect:
      mocks: { undo: { bodies: [c, b, a] }, done: { count: 0 } }
  - name: the step that failed is compensated too
    mocks: { act: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:all, body: [a, b] }
        expect: { error: transient }
    expect:
      mocks: { undo: { bodies: [a] } }
  - name: a compensation is repeated before the next one starts
    mocks: { last: { failNext: 1, error: transient }, undo: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:all, body: [a, b] }
        expect: { error: transient }
    expect:
      mocks: { undo: { bodies: [b, a] } }
  - name: one that is given up does not stop the others
    mocks: { last: { failNext: 1, error: transient }, undo: { failNext: 2, error: rejected } }
    do:
      - send: { to: direct:all, body: [a, b] }
        expect: { error: transient }
    expect:
      mocks: { undo: { bodies: [a] } }
      log: ["the compensation of act/saga1 is given up"]
  - name: a failed completion undoes nothing
    mocks: { done: { failNext: 2, error: rejected } }
    do:
      - send: { to: direct:all, body: [a] }
    expect:
      mocks: { undo: { count: 0 } }
      log: ["the completion of act/saga1 is given up"]
  - name: refusals by a throttle or breaker are no attempts
    mocks: { service: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:guarded, body: x }
        expect: { error: transient }
      - advance: 11m
    expect:
      mocks: { service: { count: 1 } }
  - name: a handled error compensates
    mocks: { last: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:handled, body: x }
    expect:
      mocks: { undo: { count: 1 }, done: { count: 0 } }
  - name: removing headers and properties does not leave the saga
    do:
      - send: { to: direct:cleared, body: x }
    expect:
      mocks: { done: { count: 1 } }
  - name: REQUIRES_NEW is not undone by the outer saga
    mocks: { last: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:outer, body: new }
        expect: { error: transient }
    expect:
      mocks: { done: { count: 1 }, undo: { count: 0 } }
  - name: NOT_SUPPORTED hides the saga, which MANDATORY needs
    do:
      - send: { to: direct:outer, body: outside }
        expect: { error: CamelExchangeException }
    expect:
      mocks: { act: { count: 0 } }
  - name: NEVER fails only inside a saga
    do:
      - send: { to: direct:never, body: x }
      - send: { to: direct:outer, body: never }
        expect: { error: CamelExchangeException }
  - name: SUPPORTS enlists only inside a saga
    do:
      - send: { to: direct:supports, body: x }
      - send: { to: direct:outer, body: supports }
    expect:
      mocks: { done: { count: 1 } }
  - name: a manual saga is ended through a queue, and its timeout does nothing afterwards
    do:
      - send: { to: direct:queued, body: complete }
      - send: { to: direct:queued, body: compensate }
      - advance: 2m
    expect:
      mocks: { done: { bodies: [complete] }, undo: { bodies: [compensate] } }
  - name: a failure leaves a manual saga open
    mocks: { act: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:manual, body: x }
        expect: { error: transient }
      - advance: 59s
    expect:
      mocks: { undo: { count: 0 } }
  - name: the timeout compensates, and a late message cannot complete
    do:
      - send: { to: direct:queued, body: complete, headers: { wait: 90000 } }
      - advance: 2m
    expect:
      mocks: { undo: { count: 1 }, done: { count: 0 } }
      log: ["the saga of this message has ended"]
  - name: no action starts after the timeout
    do:
      - send: { to: direct:late, body: [a] }
        expect: { error: IllegalStateException, message: Cannot begin }
    expect:
      mocks: { act: { count: 1 }, undo: { count: 1 } }
  - name: a saga that has timed out does not report success
    do:
      - send: { to: direct:late, body: [] }
        expect: { error: IllegalStateException, message: Cannot complete }
    expect:
      mocks: { undo: { count: 1 }, done: { count: 0 } }
  - name: in a transaction the commit completes and a rollback compensates
    mocks: { last: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:unit, body: a }
        expect: { error: transient }
      - send: { to: direct:unit, body: b }
      - advance: 1s
    expect:
      mocks: { undo: { bodies: [a] }, done: { bodies: [b] } }
  - name: sagas and steps are limited
    do:
      - send: { to: direct:all, body: [a, b, c, d] }
        expect: { error: IllegalStateException }
      - send: { to: direct:manual, body: x }
      - send: { to: direct:manual, body: x }
      - send: { to: direct:manual, body: x }
        expect: { error: transient }
    expect:
      mocks: { undo: { bodies: [c, b, a] }, act: { count: 5 } }
  - name: the endpoints need a saga
    do:
      - send: { to: saga:complete, body: x }
        expect: { error: IllegalStateException }
