failOnWarning: true
inline: |
  - from:
      uri: direct:body
      steps:
        - split: { simple: "${body}", steps: [to: "mock:a"] }
  - from:
      uri: direct:comma
      steps:
        - split: { simple: "${body}", delimiter: ",", steps: [to: "mock:a"] }
  - from:
      uri: direct:items
      steps:
        - split: { jsonpath: "$[*]", steps: [to: "mock:a"] }
  - from:
      uri: direct:tokens
      steps:
        - split: { tokenize: ",", steps: [to: "mock:a"] }
  - from:
      uri: direct:field
      steps:
        - split: { simple: "${body[items]}", steps: [to: "mock:a"] }
  - from:
      uri: direct:optional
      steps:
        - filter: { simple: "${body[items]} != null" }
        - to: direct:field
  - from:
      uri: direct:sort
      steps:
        - sort: {}
  - from:
      uri: direct:dot
      steps:
        - removeHeaders: "app.*"
  - from:
      uri: direct:exact
      steps:
        - removeHeaders: "app[.].*"
tests:
  - name: a text with a structure is not cut at its commas
    do:
      - send: { to: "direct:body", body: '[{"a": 1}]' }
        expect: { error: data, message: E0811 }
      - send: { to: "direct:body", body: "[1, 2]" }
        expect: { error: data, message: E0811 }
      - send: { to: "direct:body", body: "[]" }
        expect: { error: data, message: E0811 }
      - send: { to: "direct:body", body: '{"a": 1, "b": 2}' }
        expect: { error: data, message: E0811 }
      - send: { to: "direct:body", body: "<a>1,2</a>" }
        expect: { error: data, message: E0811 }
      - send: { to: "direct:body", body: "a,b\nc,d" }
        expect: { error: data, message: E0811 }
      - send: { to: "direct:tokens", body: [1, 2] }
        expect: { error: data, message: E0811 }
    expect: { mocks: { a: { count: 0 } } }
  - name: other texts and written choices are quiet
    do:
      - send: { to: "direct:body", body: "a,b\n" }
        expect: { body: "a,b\n" }
      - send: { to: "direct:body", body: "a,\nb" }
        expect: { body: "a,\nb" }
      - send: { to: "direct:body", body: "[a],[b]" }
        expect: { body: "[a],[b]" }
      - send: { to: "direct:body", body: "<a@x>,<b@x>" }
        expect: { body: "<a@x>,<b@x>" }
      - send: { to: "direct:comma", body: "[1, 2]" }
        expect: { body: "[1, 2]" }
      - send: { to: "direct:items", body: "[1, 2]" }
        expect: { body: "[1, 2]" }
      - send: { to: "direct:tokens", body: "a,b\nc" }
        expect: { body: "a,b\nc" }
  - name: a missing list is not an empty one
    do:
      - send: { to: "direct:field", body: { item: [1] } }
        expect: { warning: E0812 }
      - send: { to: "direct:field", body: { items: [] } }
        expect: { body: { items: [] } }
      - send: { to: "direct:optional", body: {} }
        expect: { body: {} }
      - send: { to: "direct:body", body: null }
        expect: { body: null }
  - name: numbers in texts are reported if their order is wrong
    do:
      - send: { to: "direct:sort", body: ["9", "10"] }
        expect: { warning: E0803 }
      - send: { to: "direct:sort", body: ["09", "10"] }
        expect: { body: ["09", "10"] }
      - send: { to: "direct:sort", body: ["10", "9", a] }
        expect: { body: ["10", "9", a] }
  - name: a prefix with a dot is reported if Camel would remove more
    do:
      - send: { to: "direct:dot", body: x, headers: { app-id: 1 } }
        expect: { error: data, message: E0819 }
      - send: { to: "direct:dot", body: x, headers: { app.id: 1 } }
        expect: { body: x }
      - send: { to: "direct:exact", body: x, headers: { app-id: 1 } }
        expect: { body: x }
