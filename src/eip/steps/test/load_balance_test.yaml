inline: |
  - onException:
      exception: [transient]
      redeliveryPolicy: { maximumRedeliveries: 1 }
  - from:
      uri: direct:many
      steps: [split: { simple: "${body}", steps: [toD: "direct:${header.kind}"] }]
  - from:
      uri: direct:turn
      steps:
        - loadBalance:
            roundRobinLoadBalancer: {}
            steps: [to: "mock:a", to: "mock:b", to: "mock:c"]
  - from:
      uri: direct:weighted
      steps:
        - loadBalance:
            weightedLoadBalancer: { distributionRatio: "3,2,1", roundRobin: true }
            steps: [to: "mock:a", to: "mock:b", to: "mock:c"]
  - from:
      uri: direct:drawn
      steps:
        - loadBalance:
            weightedLoadBalancer: { distributionRatio: "1:0:3", distributionRatioDelimiter: ":" }
            steps: [to: "mock:a", to: "mock:b", to: "mock:c"]
  - from:
      uri: direct:random
      steps: [loop: { constant: 200 }, loadBalance: { randomLoadBalancer: {}, steps: [to: "mock:a", to: "mock:b", to: "mock:c"] }]
  - from:
      uri: direct:sticky
      steps:
        - loadBalance:
            stickyLoadBalancer: { correlationExpression: { simple: "${body}" } }
            steps: [to: "mock:a", to: "mock:b", to: "mock:c"]
  - from:
      uri: direct:topic
      steps:
        - loadBalance:
            topicLoadBalancer: {}
            steps: [to: "mock:a", to: "mock:b", to: "mock:c"]
  - from:
      uri: direct:failover
      steps:
        - loadBalance:
            failoverLoadBalancer: { exception: [retryable] }
            steps: [to: "mock:a", to: "mock:b", to: "mock:c"]
  - from:
      uri: direct:at-once
      steps:
        - loadBalance:
            failoverLoadBalancer: { inheritErrorHandler: false, sticky: true }
            steps: [to: "mock:a", to: "mock:b", to: "mock:c"]
  - from:
      uri: direct:rotating
      steps:
        - loadBalance:
            failoverLoadBalancer: { roundRobin: true }
            steps: [to: "mock:a", to: "mock:b", to: "mock:c"]
  - from:
      uri: direct:twice
      steps:
        - loadBalance:
            failoverLoadBalancer: { roundRobin: true, maximumFailoverAttempts: 1 }
            steps: [pipeline: { steps: [setBody: { simple: "${body}!" }, to: "mock:a"] }]
tests:
  - name: round robin takes the targets in turn
    do: [send: { to: direct:many, body: [1, 2, 3, 4], headers: { kind: turn } }]
    expect: { mocks: { a: { bodies: [1, 4] }, b: { bodies: [2] }, c: { bodies: [3] } } }
  - name: weights in turn skip a target that has had its share
    do: [send: { to: direct:many, body: [1, 2, 3, 4, 5, 6, 7], headers: { kind: weighted } }]
    expect: { mocks: { a: { bodies: [1, 4, 6, 7] }, b: { bodies: [2, 5] }, c: { bodies: [3] } } }
  - name: random weights are exact per round
    do: [send: { to: direct:many, body: [1, 2, 3, 4, 5, 6, 7, 8], headers: { kind: drawn } }]
    expect: { mocks: { a: { count: 2 }, b: { count: 0 }, c: { count: 6 } } }
  - name: random reaches every target
    do: [send: { to: direct:random }]
    expect: { mocks: { a: { minimumCount: 10 }, b: { minimumCount: 10 }, c: { minimumCount: 10 } } }
  - name: equal keys stay together
    do: [send: { to: direct:many, body: [p, p, q, p, q], headers: { kind: sticky } }]
    expect: { mocks: { a: { bodies: [p, p, p] }, b: { bodies: [q, q] } } }
  - name: a topic ignores replies and ends at the first failure
    mocks: { a: { reply: other }, b: { failNext: 1, error: rejected } }
    do:
      - send: { to: direct:topic, body: x }
        expect: { error: rejected }
      - send: { to: direct:topic, body: y }
        expect: { body: y }
    expect: { mocks: { a: { bodies: [x, y] }, c: { bodies: [y] } } }
  - name: failover comes after the redeliveries of a target
    mocks: { a: { failNext: 3, error: transient } }
    do: [send: { to: direct:many, body: [1, 2], headers: { kind: failover } }]
    expect: { mocks: { a: { bodies: [2] }, b: { bodies: [1] } } }
  - name: an error that is not listed does not fail over
    mocks: { a: { failNext: 1, error: rejected } }
    do:
      - send: { to: direct:failover }
        expect: { error: rejected }
    expect: { mocks: { b: { count: 0 } } }
  - name: without the error handler it fails over at once, and sticky stays there
    mocks: { a: { failNext: 1, error: transient } }
    do: [send: { to: direct:many, body: [1, 2], headers: { kind: at-once } }]
    expect: { mocks: { a: { count: 0 }, b: { bodies: [1, 2] } }, log: [failing over from] }
  - name: the living targets share the load of a dead one
    mocks: { b: { failNext: 9, error: timeout } }
    do: [send: { to: direct:many, body: [1, 2, 3, 4], headers: { kind: rotating } }]
    expect: { mocks: { a: { bodies: [1, 3] }, c: { bodies: [2, 4] } } }
  - name: when all targets fail the last error stays
    mocks: { a: { failNext: 1, error: timeout }, b: { failNext: 1, error: timeout }, c: { failNext: 1, error: denied } }
    do:
      - send: { to: direct:rotating }
        expect: { error: denied }
  - name: each attempt gets the unchanged message
    mocks: { a: { failNext: 1, error: timeout } }
    do: [send: { to: direct:twice, body: x }]
    expect: { mocks: { a: { bodies: [x!] } } }
