stub: ["*"]
inline: |
  - beans: [{ name: prices, type: com.acme.Prices }]
  - from: { uri: "direct:bean", steps: [{ bean: prices }, { to: "mock:after" }] }
  - from: { uri: "direct:script", steps: [{ filter: { groovy: "true", steps: [{ to: "mock:after" }] } }] }
  - from: { uri: "direct:setting", steps: [{ setBody: { constant: "{{aws:greeting:hello}}" } }, { to: "mock:after" }] }
  - from: { uri: "direct:queue", steps: [{ to: "pulsar:{{unset.queue}}" }, { to: "kamelet:beer" }] }
  - from: { uri: "pulsar:{{unset.queue}}", steps: [{ to: "mock:queue" }] }
  - from: { uri: "kamelet:beer", steps: [{ to: "mock:queue" }] }
tests:
  - name: a step that is stood in for fails and says why
    do:
      - { send: { to: direct:bean }, expect: { error: config, message: "'prices'" } }
      - { send: { to: direct:script }, expect: { error: config, message: "'groovy'" } }
      - { send: { to: direct:setting }, expect: { error: config, message: "'greeting'" } }
    expect: { mocks: { after: { count: 0 } } }
  - name: endpoints become stubs
    do: [{ send: { to: direct:queue, body: x } }, { advance: 1s }]
    expect: { mocks: { queue: { bodies: [x, x] } } }
