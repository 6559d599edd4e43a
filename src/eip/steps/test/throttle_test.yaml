inline: |
  - route:
      id: rate
      from:
        uri: seda:rate?concurrentConsumers=9
        steps:
          - throttle: { constant: 2, timePeriodMillis: 10s }
          - to: mock:out
  - route:
      id: reject
      from:
        uri: direct:reject
        steps:
          - throttle: { header: limit, timePeriodMillis: 10s, rejectExecution: true }
  - route:
      id: keyed
      from:
        uri: direct:keyed
        steps:
          - throttle: { constant: 1, correlationExpression: { simple: "${body}" }, rejectExecution: true, maxKeys: 2 }
  - route:
      id: one
      from:
        uri: direct:one
        steps:
          - throttle: { constant: 1, mode: ConcurrentRequests }
  - route:
      id: slow
      from:
        uri: seda:slow?concurrentConsumers=9
        steps:
          - to: direct:one
          - to: mock:out
          - delay: { constant: 10000 }
  - route:
      id: again
      from:
        uri: direct:again
        steps:
          - to: direct:one
          - to: direct:one
          - split:
              simple: "${body}"
              steps:
                - to: direct:one
                - to: mock:out
  - route:
      id: redelivered
      from:
        uri: direct:redelivered
        steps:
          - onException: { exception: [transient], redeliveryPolicy: { maximumRedeliveries: 2 } }
          - transacted: {}
          - to: direct:one
          - to: mock:out
tests:
  - name: messages above the rate wait in their order
    do:
      - send: { to: seda:rate, body: a, pattern: InOnly }
      - send: { to: seda:rate, body: b, pattern: InOnly }
      - send: { to: seda:rate, body: c, pattern: InOnly }
      - send: { to: seda:rate, body: d, pattern: InOnly }
      - send: { to: seda:rate, body: e, pattern: InOnly }
      - advance: 15s
    expect:
      mocks: { out: { bodies: [a, b, c, d] } }
  - name: the period slides
    do:
      - send: { to: direct:reject, body: x, headers: { limit: 2 } }
      - advance: 9s
      - send: { to: direct:reject, body: x }
      - advance: 2s
      - send: { to: direct:reject, body: x }
      - send: { to: direct:reject, body: x }
        expect: { error: transient, message: Exceeded the max throttle rate of 2 within 10000ms }
  - name: a message can change the limit
    do:
      - send: { to: direct:reject, body: x, headers: { limit: 1 } }
      - send: { to: direct:reject, body: x }
        expect: { error: java.util.concurrent.RejectedExecutionException }
      - send: { to: direct:reject, body: x, headers: { limit: 2 } }
  - name: a limit must be a number of 0 or more
    do:
      - send: { to: direct:reject, body: x }
        expect: { error: data }
      - send: { to: direct:reject, body: x, headers: { limit: -1 } }
        expect: { error: data }
      - send: { to: direct:reject, body: x, headers: { limit: many } }
        expect: { error: data }
      - send: { to: direct:reject, body: x, headers: { limit: 0 } }
        expect: { error: java.util.concurrent.RejectedExecutionException }
  - name: each key has its own limit, and idle keys make room
    do:
      - send: { to: direct:keyed, body: a }
      - send: { to: direct:keyed, body: b }
      - send: { to: direct:keyed, body: a }
        expect: { error: java.util.concurrent.RejectedExecutionException }
      - send: { to: direct:keyed, body: c }
        expect: { error: transient, message: 2 keys }
      - advance: 2s
      - send: { to: direct:keyed, body: c }
  - name: a message without a key fails
    do:
      - send: { to: direct:keyed, body: null }
        expect: { error: data }
  - name: a permit is held until the exchange ends
    do:
      - send: { to: seda:slow, body: a, pattern: InOnly }
      - send: { to: seda:slow, body: b, pattern: InOnly }
      - send: { to: seda:slow, body: c, pattern: InOnly }
      - advance: 15s
    expect:
      mocks: { out: { bodies: [a, b] } }
  - name: a failure returns the permit
    mocks: { out: { failNext: 1, error: transient } }
    do:
      - send: { to: seda:slow, body: a, pattern: InOnly }
      - send: { to: seda:slow, body: b, pattern: InOnly }
      - advance: 1s
    expect:
      mocks: { out: { bodies: [b] } }
  - name: an exchange and its parts do not wait for its own permit
    do:
      - send: { to: direct:again, body: [a, b] }
    expect:
      mocks: { out: { bodies: [a, b] } }
  - name: a redelivery does not wait for the permit of the failed attempt
    mocks: { out: { failNext: 2, error: transient } }
    do:
      - send: { to: direct:redelivered, body: x }
    expect:
      mocks: { out: { count: 1 } }
