inline: |
  - from:
      uri: direct:resource
      steps: [setHeader: { name: h, constant: new }, to: "mock:resource"]
  - from: { uri: "seda:resource", steps: [setBody: { constant: queued }] }
  - from: { uri: "direct:plain", steps: [enrich: { header: at, ignoreInvalidEndpoint: true }] }
  - from: { uri: "direct:merge", steps: [enrich: { constant: "direct:resource", aggregationStrategy: JsonMerge }] }
  - from: { uri: "direct:original", steps: [enrich: { constant: "direct:resource", aggregationStrategy: UseOriginal }] }
  - from:
      uri: direct:variables
      steps:
        - setVariable: { name: question, constant: q }
        - enrich: { constant: "direct:resource", variableSend: question, variableReceive: answer }
        - setBody: { simple: "${body} ${variable.answer} ${header.h}" }
tests:
  - name: the reply becomes the message, also that of a queue
    mocks: { resource: { reply: r } }
    do:
      - send: { to: direct:plain, body: x, headers: { at: "direct:resource" } }
        expect: { body: r, headers: { h: new } }
      - send: { to: direct:plain, pattern: InOnly, headers: { at: "seda:resource" } }
        expect: { body: queued }
  - name: an empty or ignored endpoint leaves the message, and several are an error
    do:
      - send: { to: direct:plain, body: x }
        expect: { body: x }
      - send: { to: direct:plain, body: x, headers: { at: "nosuch:x" } }
        expect: { body: x }
      - send: { to: direct:plain, headers: { at: ["mock:a", "mock:b"] } }
        expect: { error: data, message: 2 endpoints }
  - name: a strategy merges both bodies
    mocks: { resource: { reply: { b: 2 } } }
    do:
      - send: { to: direct:merge, body: '{"a":1}' }
        expect: { body: { a: 1, b: 2 } }
      - send: { to: direct:original, body: x, headers: { h: old } }
        expect: { body: x, headers: { h: old } }
  - name: a body that cannot be merged is kept for the error handler
    mocks: { resource: { reply: { b: 2 } } }
    do:
      - send: { to: direct:merge, body: no JSON }
        expect: { error: data, body: no JSON }
  - name: variables keep the message apart
    mocks: { resource: { reply: r } }
    do:
      - send: { to: direct:variables, body: x, headers: { h: old } }
        expect: { body: x r old }
    expect: { mocks: { resource: { bodies: [q] } } }
  - name: a failure of the resource fails the message
    mocks: { resource: { failNext: 2, error: timeout } }
    do:
      - send: { to: direct:original }
        expect: { error: timeout }
      - send: { to: direct:variables, body: x }
        expect: { error: timeout, body: x }
