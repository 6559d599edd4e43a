inline: |
  - from: { uri: "direct:slow", steps: [delay: { constant: 1000 }, transform: { simple: "${body}/${header.h}" }, to: "mock:out"] }
  - from: { uri: "direct:copy", steps: [wireTap: "direct:slow", transform: { constant: changed }, to: "mock:out"] }
  - from: { uri: "direct:new", steps: [wireTap: { uri: "direct:slow", copy: false }] }
  - from: { uri: "direct:computed", steps: [wireTap: "mock:${header.h}"] }
  - from:
      uri: direct:variable
      steps: [setVariable: { name: v, constant: aside }, wireTap: { uri: "mock:out", variableSend: v }]
tests:
  - name: the original neither waits for the copy nor changes it
    do: [send: { to: direct:copy, body: a, headers: { h: x } }, advance: 2s]
    expect: { mocks: { out: { bodies: [changed, a/x] } } }
  - name: a message without a body is tapped
    do: [send: { to: direct:copy, headers: { h: x } }, advance: 2s]
    expect: { mocks: { out: { bodies: [changed, /x] } } }
  - name: without copy the tap is empty
    do: [send: { to: direct:new, body: a, headers: { h: x } }, advance: 2s]
    expect: { mocks: { out: { bodies: [/] } } }
  - name: a variable is sent instead of the body
    do: [{ send: { to: direct:variable, body: a }, expect: { body: a } }, advance: 1s]
    expect: { mocks: { out: { bodies: [aside] } } }
  - name: a failed copy to a computed endpoint does not fail the original
    mocks: { out: { failNext: 1, error: rejected } }
    do:
      - { send: { to: direct:computed, body: a, headers: { h: out } }, expect: { body: a } }
      - advance: 1s
      - send: { to: direct:computed, body: b, headers: { h: out } }
      - advance: 1s
    expect: { mocks: { out: { bodies: [b] } } }
