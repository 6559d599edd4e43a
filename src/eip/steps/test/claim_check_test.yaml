inline: |
  - beans:
      - { name: files, type: drom.fileClaimStore, properties: { directory: "{{test.dir}}/claims", retention: 1h } }
      - { name: db, type: drom.sqlite, properties: { file: "{{test.dir}}/t.db" } }
      - { name: rows, type: drom.sqlClaimStore }
  - from:
      uri: direct:filter
      steps:
        - setHeaders: { headers: [{ name: a, constant: old }, { name: b, constant: old }] }
        - claimCheck: { operation: Push }
        - setHeaders: { headers: [{ name: a, constant: new }, { name: b, constant: new }] }
        - setBody: { constant: new }
        - multicast:
            steps:
              - pipeline: { steps: [claimCheck: { operation: Pop }, to: "direct:show"] }
              - pipeline: { steps: [claimCheck: { operation: Pop, filter: body }, to: "direct:show"] }
              - pipeline: { steps: [claimCheck: { operation: Pop, filter: "header:A*" }, to: "direct:show"] }
              - pipeline: { steps: [claimCheck: { operation: Pop, filter: "-body, -header:a" }, to: "direct:show"] }
              - pipeline: { steps: [claimCheck: { operation: Pop, filter: "--header:a" }, to: "direct:show"] }
  - from: { uri: "direct:show", steps: [setBody: { simple: "${body}/${header.a}/${header.b}" }, to: "mock:out"] }
  - from:
      uri: direct:keys
      steps:
        - claimCheck: { operation: Set, key: "k${body}" }
        - loop: { constant: 2 }
        - setBody: { constant: other }
        - claimCheck: { operation: Get, key: kx }
        - to: mock:out
        - claimCheck: { operation: GetAndRemove, key: kx }
  - from:
      uri: direct:stack
      steps:
        - loop: { header: n, steps: [claimCheck: { operation: Push }, setBody: { simple: "${body}!" }] }
        - to: seda:pop
  - from: { uri: "seda:pop", steps: [loop: { constant: 3 }, claimCheck: { operation: Pop }, to: "mock:out"] }
  - from:
      uri: direct:in
      steps:
        - claimCheck: { operation: Set, store: files }
        - validate: { simple: "${body.length} == 47 && ${header.Content-Type} == 'text/plain'" }
        - removeHeaders: "*"
        - loop: { constant: 2, steps: [to: { uri: "seda:tickets", pattern: InOnly }] }
  - from: { uri: "direct:next", steps: [poll: "seda:tickets", to: "direct:out"] }
  - from: { uri: "direct:out", steps: [claimCheck: { operation: GetAndRemove, store: files }, to: "mock:out"] }
  - from: { uri: "direct:left", steps: [poll: { uri: "file:{{test.dir}}/claims?noop=true", timeout: 0 }, to: "mock:left"] }
  - from:
      uri: direct:row
      steps:
        - transacted: {}
        - claimCheck: { operation: Set, store: rows }
        - setHeader: { name: ticket, simple: "${body}" }
        - setBody: { constant: other }
        - claimCheck: { operation: Get, store: rows, key: "${header.ticket}" }
        - to: mock:out
  - from: { uri: "direct:count", steps: [to: "sql:SELECT count(*) FROM drom_claims?outputType=SelectOne"] }
tests:
  - name: filters choose what comes back, and each branch has its own stack
    do: [send: { to: direct:filter, body: old }]
    expect: { mocks: { out: { bodies: [old/old/old, old/new/new, new/old/new, new/new/old, old//old] } } }
  - name: a key that was removed leaves the message as it is
    do: [send: { to: direct:keys, body: x }]
    expect: { mocks: { out: { bodies: [x, other] } } }
  - name: the stack follows the exchange through a queue and has a limit
    do:
      - send: { to: direct:stack, body: x, headers: { n: 2 } }
      - send: { to: direct:stack, body: x, headers: { n: 1001 } }
        expect: { error: rejected, message: 1000 messages aside }
    expect: { mocks: { out: { bodies: [x!, x, x] } } }
  - name: a stored payload survives a failure and is removed after success
    mocks: { out: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:in, body: "a\r\nü", headers: { Content-Type: text/csv } }
      - send: { to: direct:next }
        expect: { error: transient }
      - send: { to: direct:next }
        expect: { body: "a\r\nü", headers: { Content-Type: text/csv } }
      - send: { to: direct:next }
        expect: { error: UnknownTicket, message: no payload }
  - name: an expired ticket is refused and its file is deleted
    do:
      - send: { to: direct:in, body: x }
      - advance: 2h
      - send: { to: direct:next }
        expect: { error: UnknownTicket, message: expired }
      - send: { to: direct:left }
    expect: { mocks: { left: { bodies: [null] } } }
  - name: a ticket is never a path
    do:
      - send: { to: direct:out, body: ../t.db }
        expect: { error: data, message: no ticket }
      - send: { to: direct:out }
        expect: { error: data, message: no ticket }
  - name: a row belongs to the transaction and keeps the kind of the body
    mocks: { out: { failNext: 1, error: rejected } }
    do:
      - send: { to: direct:row, body: lost }
        expect: { error: rejected }
      - send: { to: direct:row, body: { a: [1] } }
      - send: { to: direct:row, body: "" }
      - send: { to: direct:row }
      - send: { to: direct:count }
        expect: { body: 3 }
    expect: { mocks: { out: { bodies: [a: [1], "", null] } } }
