inline: |
  - from:
      uri: direct:many
      steps: [split: { simple: "${body}", parallelProcessing: true, steps: [toD: "direct:${header.to}"] }]
  - from: { uri: "direct:work", steps: [to: "mock:seen", delay: { constant: 1000 }, to: "mock:seen"] }
  - from: { uri: "direct:one", steps: [threads: { poolSize: 1 }, to: "direct:work"] }
  - from:
      uri: direct:strict
      steps: [threads: { poolSize: 1, maxPoolSize: 2, maxQueueSize: 1, rejectedPolicy: Abort }, to: "direct:work"]
  - from:
      uri: direct:self
      steps:
        - threads: { poolSize: 1 }
        - filter: { simple: "${body} == 'outer'", steps: [setBody: { constant: inner }, to: "direct:self"] }
tests:
  - name: messages take turns in their order, also after a failure
    mocks: { seen: { failNext: 1, error: rejected } }
    do:
      - send: { to: direct:many, body: [a, b, c, d], headers: { to: one } }
        expect: { error: rejected }
    expect: { mocks: { seen: { bodies: [b, b, c, c, d, d] } } }
  - name: a full queue grows the pool, and then rejects
    do:
      - send: { to: direct:many, body: [a, b, c, d], headers: { to: strict } }
        expect: { error: RejectedExecutionException }
    expect: { mocks: { seen: { bodies: [a, c, a, c, b, b] } } }
  - name: a route that calls itself does not wait for itself
    do:
      - send: { to: direct:self, body: outer }
        expect: { body: inner }
