# A polled message or a claimed payload is given up only when all work that holds it has succeeded.
inline: |
  - beans:
      - { name: seen, type: drom.memoryIdempotentRepository }
      - { name: files, type: drom.fileClaimStore, properties: { directory: "{{test.dir}}/claims" } }
  - from: { uri: direct:fill, steps: [split: { constant: "a,b", steps: [to: { uri: "seda:q", pattern: InOnly }] }] }
  - from: { uri: direct:take, steps: [poll: { uri: "seda:q", timeout: 0 }] }
  - from:
      uri: direct:group
      steps:
        - aggregate: { correlationExpression: { constant: all }, aggregationStrategy: String, completionSize: 2 }
        - to: mock:out
  - from: { uri: direct:split, steps: [split: { constant: "1,2", aggregationStrategy: String, steps: [to: direct:take] }, to: mock:out] }
  - from:
      uri: direct:nested
      steps:
        - circuitBreaker: { steps: [multicast: { aggregationStrategy: String, steps: [to: direct:take, recipientList: { constant: direct:take }] }] }
        - to: mock:out
  - from: { uri: direct:before, steps: [loop: { constant: 2 }, to: direct:take, multicast: { steps: [to: direct:group] }] }
  - from: { uri: direct:committed, steps: [transacted: {}, split: { constant: "1,2", steps: [to: direct:take, to: direct:group] }] }
  - from:
      uri: direct:chained
      steps: [loop: { constant: 2 }, to: direct:take, resequence: { simple: "${body}", steps: [to: direct:group] }]
  - from:
      uri: direct:once
      steps: [loop: { constant: 2 }, to: direct:take, idempotentConsumer: { simple: "${body}", idempotentRepository: seen }, to: direct:group]
  - from:
      uri: direct:twice
      steps:
        - to: direct:fill
        - loop: { constant: 2, steps: [doTry: { steps: [to: "seda:attempt"], doCatch: [exception: [rejected]] }, delay: { constant: 5000 }] }
        - to: direct:take
        - to: mock:out
  - from: { uri: seda:attempt, steps: [toD: "direct:${header.way}"] }
  - from:
      uri: direct:late
      steps: [multicast: { parallelProcessing: true, timeout: 1s, steps: [pipeline: { steps: [to: direct:take, delay: { constant: 2000 }] }] }]
  - from:
      uri: direct:lookups
      steps: [split: { constant: "1,2", steps: [poll: { uri: "file:{{test.dir}}/in?noop=true&idempotent=false", timeout: 0 }, to: mock:out] }]
  - from: { uri: direct:write, steps: [to: "file:{{test.dir}}/in?fileName=a"] }
  - from: { uri: direct:store, steps: [claimCheck: { operation: Set, store: files }, to: { uri: "seda:q", pattern: InOnly }] }
  - from:
      uri: direct:claim
      steps: [to: direct:take, circuitBreaker: { steps: [claimCheck: { operation: GetAndRemove, store: files }] }, to: direct:group]
tests:
  - name: what the parts have polled returns when the whole fails
    mocks: { out: { failNext: 1, error: rejected } }
    do: [send: { to: direct:twice, headers: { way: split } }]
    expect: { mocks: { out: { bodies: [ab, null] } } }
  - name: the same through a breaker, a multicast and a recipient list
    mocks: { out: { failNext: 1, error: rejected } }
    do: [send: { to: direct:twice, headers: { way: nested } }]
    expect: { mocks: { out: { bodies: [ab, null] } } }
  - name: a polled message returns when the group of a branch fails
    mocks: { out: { failNext: 1, error: rejected } }
    do: [send: { to: direct:twice, headers: { way: before } }]
    expect: { mocks: { out: { bodies: [ab, null] } } }
  - name: the same if the part joins its group after the commit
    mocks: { out: { failNext: 1, error: rejected } }
    do: [send: { to: direct:twice, headers: { way: committed } }]
    expect: { mocks: { out: { bodies: [ab, null] } } }
  - name: the same for a group behind a resequencer
    mocks: { out: { failNext: 1, error: rejected } }
    do: [send: { to: direct:twice, headers: { way: chained } }]
    expect: { mocks: { out: { bodies: [ab, null] } } }
  - name: a message that returns with its group is no duplicate
    mocks: { out: { failNext: 1, error: rejected } }
    do: [send: { to: direct:twice, headers: { way: once } }]
    expect: { mocks: { out: { bodies: [ab, null] } } }
  - name: a branch whose reply comes too late returns its message
    do:
      - send: { to: direct:fill }
      - send: { to: direct:late }
      - advance: 5s
      - send: { to: direct:take }
        expect: { body: a }
  - name: a lookup does not wait for the whole
    do: [send: { to: direct:write, body: a }, send: { to: direct:lookups }]
    expect: { mocks: { out: { bodies: [a, a] } } }
  - name: a payload stays for a group that fails
    mocks: { out: { failNext: 1, error: rejected } }
    do:
      - send: { to: direct:store, body: a }
      - send: { to: direct:store, body: b }
      - send: { to: direct:claim }
      - send: { to: direct:claim }
      - advance: 1s
      - send: { to: direct:claim }
      - send: { to: direct:claim }
      - advance: 1s
    expect: { mocks: { out: { bodies: [ab] } } }
