inline: |
  - beans:
      - { name: shop, type: drom.sqlite, properties: { file: "{{test.dir}}/shop.db" } }
  - from: { uri: direct:write, steps: [to: "file:{{test.dir}}/in?fileName=data.txt"] }
  - from: { uri: direct:emit, steps: [to: "outbox:events?type=event&key=k"] }
  - route:
      id: files
      from: { uri: "file:{{test.dir}}/in?delete=true", steps: [to: direct:collect] }
  - route:
      id: relay
      from: { uri: outbox:events, steps: [to: direct:collect] }
  - from:
      uri: direct:collect
      steps:
        - aggregate: { correlationExpression: { constant: all }, aggregationStrategy: String, completionTimeout: 5s }
        - to: mock:out
tests:
  - name: a file that is replaced while it waits is not deleted unread
    do:
      - send: { to: direct:write, body: old }
      - advance: 3s
      - send: { to: direct:write, body: newer }
      - advance: 12s
    expect: { mocks: { out: { bodies: [old, newer] } }, routes: { files: { completed: 2 } } }
  - name: a file whose group fails comes again
    mocks: { out: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:write, body: a }
      - advance: 20s
    expect: { mocks: { out: { bodies: [a] } }, routes: { files: { failed: 1, completed: 1 } } }
  - name: an event whose group fails comes again
    mocks: { out: { failNext: 1, error: not_connected } }
    do:
      - send: { to: direct:emit, body: a }
      - advance: 20s
    expect: { mocks: { out: { bodies: [a] } }, routes: { relay: { failed: 1, completed: 1 } } }
