inline: |
  - beans:
      - { name: db, type: drom.sqlite, properties: { file: "{{test.dir}}/db" } }
      - { name: inbox, type: drom.memoryIdempotentRepository }
  - from:
      uri: direct:write
      steps:
        - transacted: {}
        - split: { simple: "${body}", steps: [to: "outbox:events?key=k"] }
  - from:
      uri: outbox:events?maximumAttempts=2
      steps:
        - to: mock:sent
        - idempotentConsumer: { header: eventId, idempotentRepository: inbox, steps: [to: "mock:once"] }
  - from: { uri: "outbox:news?subscriber=a&maximumAttempts=1", steps: [to: "mock:a"] }
  - from: { uri: "outbox:news?subscriber=b", steps: [to: "mock:b"] }
tests:
  - name: the first event comes twice with one id, and none overtakes it
    failOnce: outbox.sent
    do: [send: { to: "direct:write", body: [a, b, c] }]
    expect:
      mocks: { sent: { bodies: [a, a, b, c] }, once: { bodies: [a, b, c] } }
      log: [failed on purpose at outbox.sent]
  - name: a failed send does not use the failure up
    failOnce: outbox.sent
    mocks: { sent: { failNext: 1 } }
    do: [send: { to: "direct:write", body: [a, b] }]
    expect: { mocks: { sent: { bodies: [a, a, b] } } }
  - name: each subscriber gets a duplicate, which costs no attempt
    failOnce: outbox.sent
    do: [send: { to: "outbox:news", body: x }]
    expect: { mocks: { a: { bodies: [x, x] }, b: { bodies: [x, x] } } }
  - name: other tests get no duplicate
    do: [send: { to: "direct:write", body: [a, b] }]
    expect: { mocks: { sent: { bodies: [a, b] } } }
