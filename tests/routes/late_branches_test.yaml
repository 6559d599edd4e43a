# What a branch still does after its caller has given up on it.
inline: |
  - from:
      uri: direct:in
      steps:
        - circuitBreaker:
            resilience4jConfiguration: { timeoutEnabled: true }
            steps: [toD: "direct:${body}", to: mock:never]
            onFallback: { steps: [to: mock:fallback] }
        - delay: { constant: 5000 }
  - from: { uri: direct:slow, steps: [delay: { constant: 2000 }] }
  - from: { uri: direct:finally, steps: [doTry: { steps: [to: direct:slow, to: mock:never], doFinally: { steps: [to: mock:out] } }] }
  - from: { uri: direct:completion, steps: [onCompletion: { mode: BeforeConsumer, steps: [to: mock:out] }, to: direct:slow] }
  - from: { uri: direct:saga, steps: [saga: { compensation: mock:out, completion: mock:never }, to: direct:slow] }
  - from: { uri: direct:commit, steps: [transacted: {}, to: mock:out, to: { uri: "seda:committed", pattern: InOnly }, to: direct:slow] }
  - from: { uri: seda:committed, steps: [to: mock:never] }
  - from:
      uri: direct:permit
      steps: [throttle: { constant: 1, mode: ConcurrentRequests, rejectExecution: true }, to: mock:out, to: direct:slow]
tests:
  - name: doFinally runs
    do: [send: { to: direct:in, body: finally }, send: { to: direct:in, body: finally }]
    expect: { mocks: { out: { count: 2 }, fallback: { count: 2 }, never: { count: 0 } } }
  - name: onCompletion runs
    do: [send: { to: direct:in, body: completion }, send: { to: direct:in, body: completion }]
    expect: { mocks: { out: { count: 2 }, fallback: { count: 2 }, never: { count: 0 } } }
  - name: a saga compensates
    do: [send: { to: direct:in, body: saga }, send: { to: direct:in, body: saga }]
    expect: { mocks: { out: { count: 2 }, fallback: { count: 2 }, never: { count: 0 } } }
  - name: a transaction rolls back
    do: [send: { to: direct:in, body: commit }, send: { to: direct:in, body: commit }]
    expect: { mocks: { out: { count: 2 }, fallback: { count: 2 }, never: { count: 0 } } }
  - name: a throttle gets its permit back
    do: [send: { to: direct:in, body: permit }, send: { to: direct:in, body: permit }]
    expect: { mocks: { out: { count: 2 }, fallback: { count: 2 }, never: { count: 0 } } }
