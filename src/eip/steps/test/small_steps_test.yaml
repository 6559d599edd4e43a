properties: { mode: test }
inline: |
  - from:
      uri: direct:validate
      steps:
        - validate: { id: has-body, simple: "${body}" }
        - validate: { simple: "${body} > 5", message: "${body} is too few" }
  - from: { uri: "direct:sort", steps: [sort: {}] }
  - from: { uri: "direct:words", steps: [sort: { tokenize: "," }] }
  - from: { uri: "direct:period", steps: [sample: 1m, to: "mock:out"] }
  - from: { uri: "direct:third", steps: [split: { simple: "${body}", steps: [sample: { messageFrequency: 3 }, to: "mock:out"] }] }
  - from: { uri: "direct:script", steps: [script: { jsonpath: $.a }] }
  - from:
      uri: direct:convert
      steps:
        - convertHeaderTo: { name: h, toName: g, type: int }
        - setVariables: { variables: [{ name: a, header: h }, { name: b, variable: a }] }
        - convertVariableTo: { name: none, type: int, mandatory: false }
        - convertVariableTo: { name: b, type: long }
        - setBody: { simple: "${header.h} ${header.g} ${variable.b}" }
  - from: { uri: "direct:tell", steps: [setExchangePattern: InOnly, to: "seda:echo"] }
  - from: { uri: "direct:ask", steps: [setExchangePattern: InOut, to: "seda:echo"] }
  - from: { uri: "seda:echo", variableReceive: v, steps: [setBody: { simple: "[${body}] ${variable.v}" }] }
  - from:
      uri: direct:precondition
      steps:
        - choice:
            precondition: true
            when:
              - { simple: "{{?unset}}", steps: [to: "nosuch:x"] }
              - { simple: "${properties:mode} == 'test'", steps: [to: "mock:out"] }
            otherwise: { steps: [to: "nosuch:x"] }
  - from: { uri: "direct:delay", steps: [delay: { simple: "${body}", executorService: pool }] }
  - from: { uri: "direct:log", steps: [log: { message: $.a, logLanguage: jsonpath }] }
  - from: { uri: "direct:json", steps: [transformDataType: { toType: "camel:application/json" }] }
  - from:
      uri: direct:event
      steps:
        - transformDataType: { toType: application-cloudevents+json }
        - transformDataType: { toType: application-x-struct }
        - setBody: { simple: "${body[type]} ${body[data][a]}" }
        - transformDataType: { toType: text-plain }
        - transformDataType: { toType: "http:application-cloudevents" }
tests:
  - name: validate passes or fails with a ValidationException
    do:
      - send: { to: direct:validate, body: 7 }
      - send: { to: direct:validate, body: 3 }
        expect: { error: org.apache.camel.ValidationException, message: 3 is too few }
      - send: { to: direct:validate }
        expect: { error: data, message: has-body }
  - name: sort orders numbers by value and texts by code point
    do:
      - send: { to: direct:sort, body: [9007199254740993, 9007199254740992, 10, null, 9.5] }
        expect: { body: [null, 9.5, 10, 9007199254740992, 9007199254740993] }
      - send: { to: direct:words, body: "b,9,a,B,10" }
        expect: { body: ["10", "9", B, a, b] }
      - send: { to: direct:sort, body: [] }
        expect: { body: [] }
  - name: sort refuses what has no order
    do:
      - send: { to: direct:sort, body: [1, a] }
        expect: { error: data, message: item 2 }
      - send: { to: direct:sort, body: "b,a" }
        expect: { error: data, message: needs a list }
  - name: sample passes the first message of a period
    do:
      - send: { to: direct:period, body: a }
      - advance: 59s
      - send: { to: direct:period, body: b }
      - advance: 1s
      - send: { to: direct:period, body: c }
    expect: { mocks: { out: { bodies: [a, c] } } }
  - name: sample passes every third message
    do: [send: { to: direct:third, body: [1, 2, 3, 4, 5, 6, 7] }]
    expect: { mocks: { out: { bodies: [3, 6] } } }
  - name: script drops its value but not its error
    do:
      - send: { to: direct:script, body: { a: 1 } }
        expect: { body: { a: 1 } }
      - send: { to: direct:script, body: "{" }
        expect: { error: data }
  - name: headers and variables are converted; only a variable must exist
    do:
      - send: { to: direct:convert, headers: { h: "007" } }
        expect: { body: 007 7 7 }
      - send: { to: direct:convert, headers: { h: abc } }
        expect: { error: data, message: "'h' of type text" }
      - send: { to: direct:convert }
        expect: { error: data, message: no variable 'b' }
  - name: the pattern decides about the reply, and from moves the body into a variable
    do:
      - send: { to: direct:tell, body: x, pattern: InOut }
        expect: { body: x }
      - send: { to: direct:ask, body: x, pattern: InOnly }
        expect: { body: "[] x" }
  - name: a precondition builds only its branch
    do: [send: { to: direct:precondition }]
    expect: { mocks: { out: { count: 1 } } }
  - name: a delay can have a fraction
    do: [send: { to: direct:delay, body: 1.5 }]
  - name: a log message can be in another language
    do: [send: { to: direct:log, body: { a: found it } }]
    expect: { log: [found it] }
  - name: data types set the body and its Content-Type
    do:
      - send: { to: direct:json, body: { a: 1 } }
        expect: { body: '{"a":1}', headers: { Content-Type: application/json } }
      - send: { to: direct:json, body: "{" }
        expect: { error: data }
      - send: { to: direct:event, body: '{"a":1}', headers: { CamelCloudEventType: made } }
        expect: { body: made 1, headers: { ce-type: made, ce-specversion: "1.0", Content-Type: text/plain } }
