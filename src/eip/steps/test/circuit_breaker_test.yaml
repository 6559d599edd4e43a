properties:
  camel.resilience4j.minimumNumberOfCalls: 2
  camel.resilience4j.wait-duration-in-open-state: 30s
inline: |
  - beans:
      - name: db
        type: drom.sqlite
        properties: { file: "{{test.dir}}/t.db", init: "CREATE TABLE t (n INTEGER)" }
      - { name: strict, type: drom.resilience4jConfiguration, properties: { throwExceptionWhenHalfOpenOrOpenState: true } }
  - route:
      id: plain
      from:
        uri: direct:plain
        steps:
          - circuitBreaker:
              steps:
                - setBody: { simple: "${body}!" }
                - to: mock:target
              onFallback:
                steps:
                  - setBody: { simple: "fallback ${body}" }
  - route:
      id: bare
      from:
        uri: direct:bare
        steps:
          - onException: { exception: [transient], handled: { constant: true } }
          - circuitBreaker:
              steps:
                - setBody: { simple: "${body}!" }
                - to: mock:target
          - setBody: { simple: "${body} ${exchangeProperty.CamelCircuitBreakerState} ${exchangeProperty.CamelCircuitBreakerResponseRejected}" }
  - route:
      id: caller
      from:
        uri: direct:caller
        steps:
          - onException: { exception: [transient], handled: { constant: true } }
          - to: direct:bare
  - route:
      id: nested
      from:
        uri: direct:nested
        steps:
          - onException: { exception: [transient], handled: { constant: true } }
          - filter:
              constant: true
              steps:
                - circuitBreaker:
                    steps:
                      - setBody: { simple: "${body}!" }
                      - to: mock:target
  - route:
      id: strict
      from:
        uri: direct:strict
        steps:
          - circuitBreaker:
              configuration: strict
              steps:
                - setBody: { simple: "${body}!" }
                - to: mock:target
  - route:
      id: inherit
      from:
        uri: direct:inherit
        steps:
          - onException: { exception: [transient], redeliveryPolicy: { maximumRedeliveries: 2 } }
          - circuitBreaker:
              configuration: strict
              inheritErrorHandler: true
              steps:
                - setBody: { simple: "${body}!" }
                - to: mock:target
  - route:
      id: timed
      from:
        uri: direct:timed
        steps:
          - circuitBreaker:
              resilience4jConfiguration: { slidingWindowType: TIME_BASED, slidingWindowSize: 5 }
              steps:
                - setBody: { simple: "${body}!" }
                - to: mock:target
              onFallback:
                steps:
                  - setBody: { simple: "fallback ${body}" }
  - route:
      id: slow
      from:
        uri: direct:slow
        steps:
          - circuitBreaker:
              resilience4jConfiguration: { slowCallDurationThreshold: 1s }
              steps:
                - delay: { simple: "${body}" }
                - to: mock:target
              onFallback:
                steps:
                  - setBody: { simple: "fallback ${body}" }
  - route:
      id: timeout
      from:
        uri: direct:timeout
        steps:
          - circuitBreaker:
              resilience4jConfiguration: { timeoutEnabled: true, bulkheadEnabled: true, bulkheadMaxConcurrentCalls: 1 }
              steps:
                - delay: { simple: "${body}" }
                - to: mock:target
              onFallback:
                steps:
                  - setBody: { simple: "fallback ${body}" }
  - route:
      id: patient
      from:
        uri: direct:patient
        steps:
          - circuitBreaker:
              resilience4jConfiguration: { timeoutEnabled: true, timeoutCancelRunningFuture: false }
              steps:
                - delay: { simple: "${body}" }
                - to: mock:target
              onFallback:
                steps:
                  - setBody: { simple: "fallback ${body}" }
  - route:
      id: unit
      from:
        uri: direct:unit
        steps:
          - transacted: {}
          - to: "sql:INSERT INTO t VALUES (1)"
          - to: direct:timeout
  - route:
      id: ignore
      from:
        uri: direct:ignore
        steps:
          - circuitBreaker:
              resilience4jConfiguration: { ignoreException: [java.io.IOException] }
              steps:
                - setBody: { simple: "${body}!" }
                - to: mock:target
              onFallback:
                steps:
                  - setBody: { simple: "fallback ${body}" }
  - route:
      id: record
      from:
        uri: direct:record
        steps:
          - circuitBreaker:
              resilience4jConfiguration: { recordException: [timeout] }
              steps:
                - setBody: { simple: "${body}!" }
                - to: mock:target
              onFallback:
                steps:
                  - setBody: { simple: "fallback ${body}" }
  - route:
      id: tolerance
      from:
        uri: direct:tolerance
        steps:
          - circuitBreaker:
              faultToleranceConfiguration: { requestVolumeThreshold: 1, successThreshold: 3 }
              steps:
                - setBody: { simple: "${body}!" }
                - to: mock:target
              onFallback:
                steps:
                  - setBody: { simple: "fallback ${body}" }
  - route:
      id: queue
      from:
        uri: seda:queue?concurrentConsumers=9
        steps:
          - circuitBreaker:
              faultToleranceConfiguration: { bulkheadEnabled: true, bulkheadMaxConcurrentCalls: 1, bulkheadWaitingTaskQueue: 1 }
              steps:
                - delay: { simple: "${body}" }
                - to: mock:target
              onFallback:
                steps:
                  - setBody: { simple: "fallback ${body}" }
          - to: mock:out
tests:
  - name: a good call keeps its result, also of an empty message
    do:
      - send: { to: direct:plain, body: x }
        expect: { body: x! }
      - send: { to: direct:plain, body: null }
        expect: { body: "!" }
  - name: it opens, waits, probes and closes
    mocks: { target: { failNext: 2, error: transient } }
    do:
      - send: { to: direct:plain, body: x }
        expect: { body: fallback x }
      - send: { to: direct:plain, body: x }
        expect: { body: fallback x }
      - advance: 29s
      - send: { to: direct:plain, body: x }
        expect: { body: fallback x }
      - advance: 1s
      - send: { to: direct:plain, body: x }
        expect: { body: x! }
      - send: { to: direct:plain, body: x }
        expect: { body: x! }
    expect:
      mocks: { target: { count: 2 } }
      log: ["is CLOSED"]
  - name: without a fallback an open breaker fails a request and a one-way message
    mocks: { target: { failNext: 2, error: transient } }
    do:
      - send: { to: direct:bare, body: x }
        expect: { error: transient }
      - send: { to: direct:bare, body: x }
        expect: { error: transient }
      - send: { to: direct:bare, body: x }
        expect: { error: CallNotPermittedException }
      - send: { to: direct:bare, body: x, pattern: InOnly }
        expect: { error: CallNotPermittedException }
    expect:
      mocks: { target: { count: 0 } }
  - name: an error handler sees the error at the caller or the enclosing step
    mocks: { target: { failNext: 2, error: transient } }
    do:
      - send: { to: direct:caller, body: x }
        expect: { body: x }
      - send: { to: direct:nested, body: x }
        expect: { body: x }
  - name: a bean makes an open breaker fail requests
    mocks: { target: { failNext: 2, error: transient } }
    do:
      - send: { to: direct:strict, body: x }
        expect: { error: transient }
      - send: { to: direct:strict, body: x }
        expect: { error: transient }
      - send: { to: direct:strict, body: x }
        expect: { error: CallNotPermittedException }
  - name: inheritErrorHandler redelivers the whole block
    mocks: { target: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:inherit, body: x }
        expect: { body: x! }
  - name: a window of seconds forgets old failures
    mocks: { target: { failNext: 2, error: transient } }
    do:
      - send: { to: direct:timed, body: x }
      - advance: 6s
      - send: { to: direct:timed, body: x }
      - advance: 6s
      - send: { to: direct:timed, body: x }
        expect: { body: x! }
  - name: slow calls open it
    do:
      - send: { to: direct:slow, body: 1500 }
      - send: { to: direct:slow, body: 1500 }
      - send: { to: direct:slow, body: 1 }
        expect: { body: fallback 1 }
    expect:
      mocks: { target: { count: 2 } }
  - name: a late call starts no further step and holds its permit until it ends
    do:
      - send: { to: direct:timeout, body: 5000 }
        expect: { body: fallback 5000 }
      - send: { to: direct:timeout, body: 1 }
        expect: { body: fallback 1 }
      - advance: 5s
      - send: { to: direct:timeout, body: 2 }
    expect:
      mocks: { target: { bodies: [2] } }
  - name: a late call can run to its end
    do:
      - send: { to: direct:patient, body: 5000 }
        expect: { body: fallback 5000 }
      - advance: 5s
    expect:
      mocks: { target: { count: 1 } }
  - name: in a transaction the timeout waits for the running step
    do:
      - send: { to: direct:unit, body: 5000 }
        expect: { body: fallback 5000 }
      - send: { to: direct:unit, body: 2 }
    expect:
      mocks: { target: { bodies: [2] } }
  - name: an ignored error neither counts nor falls back
    mocks: { target: { failNext: 2, error: transient } }
    do:
      - send: { to: direct:ignore, body: x }
        expect: { body: x }
      - send: { to: direct:ignore, body: x }
        expect: { body: x }
      - send: { to: direct:ignore, body: x }
        expect: { body: x! }
  - name: an error that is not recorded fails only a one-way message
    mocks: { target: { failNext: 2, error: transient } }
    do:
      - send: { to: direct:record, body: x }
        expect: { body: x }
      - send: { to: direct:record, body: x, pattern: InOnly }
        expect: { error: transient }
      - send: { to: direct:record, body: x }
        expect: { body: x! }
    expect:
      log: ["recordException does not name"]
  - name: with Fault Tolerance one failed probe opens it again
    mocks: { target: { failNext: 2, error: transient } }
    do:
      - send: { to: direct:tolerance, body: x }
      - advance: 5s
      - send: { to: direct:tolerance, body: x }
      - send: { to: direct:tolerance, body: x }
        expect: { body: fallback x }
      - advance: 5s
      - send: { to: direct:tolerance, body: x }
        expect: { body: x! }
  - name: a bulkhead has a bounded queue
    do:
      - send: { to: seda:queue, body: 300, pattern: InOnly }
      - send: { to: seda:queue, body: 200, pattern: InOnly }
      - send: { to: seda:queue, body: 100, pattern: InOnly }
      - advance: 1s
    expect:
      mocks: { out: { bodies: [fallback 100, 300, 200] } }
