inline: |
  - from:
      uri: direct:batch
      steps:
        - resequence: { header: k, batchConfig: { batchSize: 4 }, steps: [to: "mock:out"] }
  - from:
      uri: direct:reverse
      steps:
        - resequence: { header: k, batchConfig: { reverse: true, allowDuplicates: true, ignoreInvalidExchanges: true }, steps: [to: "mock:out"] }
  - from:
      uri: direct:stream
      steps:
        - resequence: { header: k, streamConfig: { timeout: 10s }, steps: [to: "mock:out"] }
  - from:
      uri: direct:strict
      steps:
        - resequence: { header: k, streamConfig: { rejectOld: true }, steps: [to: "mock:out"] }
  - from:
      uri: direct:small
      steps:
        - resequence: { header: k, streamConfig: { capacity: 2 }, steps: [to: "mock:out"] }
tests:
  - name: a full batch leaves sorted, numbers before texts, with both messages of one position
    do:
      - send: { to: direct:batch, body: c, headers: { k: 1a } }
      - send: { to: direct:batch, body: b, headers: { k: "10" } }
      - send: { to: direct:batch, body: x, headers: { k: 10 } }
      - send: { to: direct:batch, body: a, headers: { k: 9.5 } }
      - send: { to: direct:batch, body: later, headers: { k: 1 } }
      - advance: 1ms
    expect: { mocks: { out: { bodies: [a, b, x, c] } } }
  - name: each message restarts the timeout of a batch
    do:
      - send: { to: direct:batch, body: c, headers: { k: 3 } }
      - advance: 600ms
      - send: { to: direct:batch, body: b, headers: { k: 2 } }
      - advance: 600ms
      - send: { to: direct:batch, body: a, headers: { k: 1 } }
      - advance: 2s
    expect: { mocks: { out: { bodies: [a, b, c] } } }
  - name: a stream keeps both messages of one number
    do:
      - send: { to: direct:stream, body: a, headers: { k: 1 } }
      - send: { to: direct:stream, body: b, headers: { k: 1 } }
      - send: { to: direct:stream, body: c, headers: { k: 2 } }
      - advance: 11s
    expect: { mocks: { out: { bodies: [a, b, c] } } }
  - name: a message without a position fails
    do:
      - send: { to: direct:batch, body: x }
        expect: { error: data }
      - advance: 2s
    expect: { mocks: { out: { count: 0 } } }
  - name: duplicates keep their order in a reversed batch
    do:
      - send: { to: direct:reverse, body: c, headers: { k: 1 } }
      - send: { to: direct:reverse, body: a, headers: { k: 2 } }
      - send: { to: direct:reverse, body: x }
      - send: { to: direct:reverse, body: b, headers: { k: 2 } }
      - advance: 2s
    expect: { mocks: { out: { bodies: [a, b, c] } } }
  - name: a stream waits only at its start and at gaps
    do:
      - send: { to: direct:stream, body: b, headers: { k: 2 } }
      - send: { to: direct:stream, body: a, headers: { k: 1 } }
      - advance: 11s
      - send: { to: direct:stream, body: d, headers: { k: 4 } }
      - send: { to: direct:stream, body: c, headers: { k: 3 } }
      - send: { to: direct:stream, body: later, headers: { k: 6 } }
      - advance: 1s
    expect: { mocks: { out: { bodies: [a, b, c, d] } } }
  - name: a stream needs whole numbers, up to the largest
    do:
      - send: { to: direct:stream, body: x, headers: { k: 1.5 } }
        expect: { error: data }
      - send: { to: direct:stream, body: a, headers: { k: 9223372036854775807 } }
      - advance: 11s
      - send: { to: direct:stream, body: b, headers: { k: -9223372036854775808 } }
      - advance: 11s
    expect: { mocks: { out: { bodies: [a, b] } } }
  - name: an old message is rejected
    do:
      - send: { to: direct:strict, body: a, headers: { k: 5 } }
      - advance: 2s
      - send: { to: direct:strict, body: x, headers: { k: 2 } }
        expect: { error: MessageRejectedException }
      - advance: 2s
    expect: { mocks: { out: { bodies: [a] } } }
  - name: a full stream blocks its senders
    do:
      - send: { to: direct:small, body: b, headers: { k: 5 } }
      - send: { to: direct:small, body: a, headers: { k: 3 } }
      - send: { to: direct:small, body: c, headers: { k: 1 } }
      - advance: 2s
    expect: { mocks: { out: { bodies: [a, b, c] } } }
  - name: a failed message does not stop the others
    mocks: { out: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:batch, body: b, headers: { k: 2 } }
      - send: { to: direct:batch, body: a, headers: { k: 1 } }
      - advance: 2s
    expect: { mocks: { out: { bodies: [b] } } }
