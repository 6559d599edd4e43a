inline: |
  - beans:
      - name: db
        type: drom.sqlite
        properties:
          file: "{{test.dir}}/t.db"
          init: CREATE TABLE jobs (id INTEGER); INSERT INTO jobs VALUES (1), (2), (3)
  - onException:
      exception: [transient]
      redeliveryPolicy: { maximumRedeliveries: 1 }
  - from: { uri: "direct:one", steps: [poll: { uri: "seda:q", timeout: 0 }, to: "mock:out"] }
  - from: { uri: "direct:two", steps: [poll: { uri: "seda:q", timeout: 0 }, poll: { uri: "seda:q", timeout: 0 }, to: "mock:out"] }
  - from:
      uri: "direct:retried"
      steps: [poll: { uri: "seda:q", timeout: 0 }, transacted: { steps: [poll: { uri: "seda:q", timeout: 0 }, to: "mock:out"] }]
  - from:
      uri: direct:undone
      steps: [transacted: {}, split: { constant: a, steps: [poll: { uri: "seda:q", timeout: 0 }] }, rollback: { markRollbackOnly: true }]
  - from:
      uri: direct:failover
      steps: [loadBalance: { failoverLoadBalancer: {}, steps: [to: "direct:one", to: "mock:spare"] }]
  - from: { uri: "direct:nested", steps: [enrich: { constant: "direct:wait" }, to: "mock:out"] }
  - from: { uri: "direct:wait", steps: [pollEnrich: { constant: "seda:q" }] }
  - from: { uri: "seda:later", steps: [delay: { constant: 5000 }, to: "seda:q"] }
  - from: { uri: "direct:merge", steps: [pollEnrich: { constant: "seda:q", timeout: 1s, aggregationStrategy: JsonMerge }] }
  - from:
      uri: direct:variable
      steps:
        - poll: { uri: "seda:${body}", timeout: 0, variableReceive: v }
        - setBody: { simple: "${body}=${variable.v}" }
  - from: { uri: "direct:write", steps: [to: "file:{{test.dir}}/in?fileName=${body}"] }
  - from:
      uri: direct:file
      steps:
        - pollEnrich: { simple: "file:{{test.dir}}/in?fileName=${body}", timeout: 0, cacheSize: -1 }
        - to: mock:out
  - from:
      uri: direct:read
      steps:
        - loop: { constant: 2 }
        - poll: { uri: "file:{{test.dir}}/in?fileName=a&noop=true&idempotent=false", timeout: 0 }
        - to: mock:out
  - from:
      uri: direct:rows
      steps:
        - loop: { constant: 2 }
        - poll:
            uri: sql:SELECT id FROM jobs ORDER BY id
            parameters: { onConsume: "DELETE FROM jobs WHERE id = :#id" }
            timeout: 0
        - to: mock:out
  - from:
      uri: direct:together
      steps:
        - split:
            constant: a,b
            parallelProcessing: true
            steps: [to: "seda:worker"]
        - to: sql:SELECT count(*) FROM jobs?outputType=SelectOne
  - from:
      uri: seda:worker?concurrentConsumers=2
      steps: [transacted: { steps: [to: "sql:UPDATE jobs SET id = id", to: "direct:rows"] }]
  - from: { uri: "direct:event", steps: [transacted: {}, to: "outbox:events"] }
  - from: { uri: "direct:relay", steps: [poll: { uri: "outbox:events", timeout: 30s }, to: "mock:out"] }
tests:
  - name: the body is replaced and the headers are added; no message gives no body
    do:
      - send: { to: seda:q, pattern: InOnly, body: a, headers: { h: polled } }
      - send: { to: direct:one, body: x, headers: { h: own, o: own } }
        expect: { headers: { h: polled, o: own } }
      - send: { to: direct:one, body: x }
    expect: { mocks: { out: { bodies: [a, null] } } }
  - name: a failed exchange gives its messages back in their order
    mocks: { out: { failNext: 1, error: rejected } }
    do:
      - send: { to: "seda:q", pattern: InOnly, body: a }
      - send: { to: "seda:q", pattern: InOnly, body: b }
      - send: { to: direct:two }
        expect: { error: rejected }
      - send: { to: "direct:one" }
      - send: { to: "direct:one" }
    expect: { mocks: { out: { bodies: [a, b] } } }
  - name: a redelivered transaction gets the same message again
    mocks: { out: { failNext: 1, error: transient } }
    do:
      - send: { to: "seda:q", pattern: InOnly, body: a }
      - send: { to: "seda:q", pattern: InOnly, body: b }
      - send: { to: direct:retried }
      - send: { to: "direct:one" }
    expect: { mocks: { out: { bodies: [b, null] } } }
  - name: a rollback gives back the message of a part that has ended
    do:
      - send: { to: "seda:q", pattern: InOnly, body: a }
      - send: { to: direct:undone }
      - send: { to: "direct:one" }
    expect: { mocks: { out: { bodies: [a] } } }
  - name: a failed attempt of a failover gives its message back
    mocks: { out: { failNext: 1, error: rejected } }
    do:
      - send: { to: "seda:q", pattern: InOnly, body: a }
      - send: { to: direct:failover }
      - send: { to: "direct:one" }
    expect: { mocks: { out: { bodies: [a] }, spare: { count: 1 } } }
  - name: a message polled inside enrich waits for the whole exchange
    mocks: { out: { failNext: 1, error: rejected } }
    do:
      - send: { to: "seda:q", pattern: InOnly, body: a }
      - send: { to: "direct:nested" }
        expect: { error: rejected }
      - send: { to: direct:nested }
      - send: { to: "direct:one" }
    expect: { mocks: { out: { bodies: [a, null] } } }
  - name: without a timeout pollEnrich waits for a message or fails
    do:
      - send: { to: seda:later, pattern: InOnly, body: late }
      - send: { to: direct:wait }
        expect: { body: late }
      - send: { to: direct:wait }
        expect: { error: timeout, message: no message within 20s }
  - name: a strategy merges, and a message that it refuses stays
    do:
      - send: { to: seda:q, pattern: InOnly, body: { b: 2 } }
      - send: { to: direct:merge, body: no JSON }
        expect: { error: data }
      - send: { to: direct:merge, body: { a: 1 } }
        expect: { body: { a: 1, b: 2 } }
      - send: { to: direct:merge, body: { a: 1 } }
        expect: { body: { a: 1 } }
  - name: a computed source fills a variable
    do:
      - send: { to: "seda:q", pattern: InOnly, body: a }
      - send: { to: "direct:variable", body: q }
        expect: { body: q=a }
  - name: a file is moved only after success
    mocks: { out: { failNext: 1, error: rejected } }
    do:
      - send: { to: direct:write, body: a }
      - send: { to: direct:file, body: a }
        expect: { error: rejected }
      - send: { to: direct:file, body: a }
      - send: { to: direct:file, body: a }
      - send: { to: direct:write, body: a }
      - send: { to: direct:file, body: a }
    expect: { mocks: { out: { bodies: [a, null, a] } } }
  - name: a name that is empty or leaves the folder takes no file
    do:
      - send: { to: direct:write, body: a }
      - send: { to: direct:file, body: "" }
        expect: { error: Exception }
      - send: { to: direct:file, body: ../t.db }
        expect: { error: Exception }
    expect: { mocks: { out: { count: 0 } } }
  - name: a file that stays can be read again at once
    do: [send: { to: direct:write, body: a }, send: { to: direct:read }]
    expect: { mocks: { out: { bodies: [a, a] } } }
  - name: a row is given out once and consumed after success
    mocks: { out: { failNext: 1, error: rejected } }
    do:
      - send: { to: direct:rows }
        expect: { error: rejected }
      - send: { to: direct:rows }
      - send: { to: direct:rows }
    expect: { mocks: { out: { bodies: [id: 1, id: 2, id: 3, null] } } }
  - name: a transaction polls while the acknowledgement of another waits for its lock
    do:
      - send: { to: direct:together }
        expect: { body: 0 }
    expect: { mocks: { out: { bodies: [id: 1, id: 2, id: 3, null] } } }
  - name: a source that prefetches keeps a late message for the next poll
    do:
      - send: { to: direct:relay }
      - send: { to: direct:event, body: a }
      - send: { to: direct:relay }
      - send: { to: direct:relay }
    expect: { mocks: { out: { bodies: [null, a, null] } } }
