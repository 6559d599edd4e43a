properties: { c: outside }
inline: |
  ///usr/bin/env jbang
  ---
  # camel-k: language=yaml property=d='from modeline'
  kind: Kamelet
  metadata: { name: append }
  spec:
    definition: { required: [text], properties: { text: {}, mark: { default: "!" } } }
    template:
      from: { uri: "kamelet:source", steps: [{ setBody: { simple: "${body}{{text}}{{mark}}" } }] }
  ---
  kind: Pipe
  metadata: { name: pipe }
  spec:
    source: { uri: direct, properties: { name: pipe } }
    steps: [{ ref: { kind: Kamelet, name: append }, properties: { text: "a/b+c&d%" } }]
    sink: { uri: "mock:out" }
    errorHandler:
      sink: { endpoint: { uri: "mock:dead" }, parameters: { maximumRedeliveries: 1 } }
  ---
  kind: List
  items:
    - { apiVersion: v1, kind: Service }
    - kind: Integration
      spec:
        configuration: [{ type: property, value: a=1 }]
        traits:
          camel: { properties: [b = 2, c = 3] }
          environment: { vars: [DROM_TEST_TRAIT=4] }
        flows: [{ from: { uri: "direct:flow", steps: [{ to: "direct:source" }] } }]
        sources:
          - name: more.yaml
            content: |
              - from:
                  uri: direct:source
                  steps: [{ setBody: { constant: "{{a}} {{b}} {{c}} {{env:DROM_TEST_TRAIT}} {{d}}" } }]
tests:
  - name: a Pipe is a route with an error handler
    mocks: { out: { failNext: 3 } }
    do: [{ send: { to: direct:pipe, body: "1" } }, { send: { to: direct:pipe, body: "2" } }]
    expect:
      mocks: { dead: { bodies: ["1a/b+c&d%!"] }, out: { bodies: ["2a/b+c&d%!"] } }
      routes: { pipe: { received: 2 } }
  - name: documents set properties, which others override
    do: [{ send: { to: direct:flow }, expect: { body: 1 2 outside 4 from modeline } }]
