properties: { stage: test, skip: "true", greeting: global }
inline: |
  - templatedRoute:
      routeTemplateRef: greeter
      routeId: first
      prefixId: p-
      parameters: [{ name: my-channel, value: a }]
  - templatedRoute:
      routeTemplateRef: greeter
      routeId: second
      parameters: [{ name: myChannel, value: b }, { name: greeting, value: "{{greeting}}" }, { name: mark, value: "!" }]
  - templatedRoute:
      routeTemplateRef: greeter
      parameters: [{ name: myChannel, value: a }, { name: wanted, value: false }]
  - routeTemplate:
      id: greeter
      parameters:
        - name: myChannel
        - { name: greeting, defaultValue: "to {{myChannel}}" }
        - { name: mark, required: false }
        - { name: wanted, defaultValue: true }
      beans: [{ name: seen, type: drom.memoryIdempotentRepository }]
      route:
        precondition: "${properties:wanted}"
        from:
          uri: "direct:{{myChannel}}"
          steps:
            - onCompletion: { steps: [{ to: "mock:done-{{myChannel}}" }] }
            - idempotentConsumer: { simple: "${body}", name: same, idempotentRepository: "{{seen}}" }
            - setBody: { id: s, simple: "{{greeting}}{{?mark}} ${routeId} ${stepId}" }
  - route:
      precondition: "'{{stage}}' == 'live'"
      from: { uri: "direct:stage", steps: [{ to: "{{only.live}}" }] }
  - route:
      id: "r-{{stage}}"
      precondition: "'{{stage}}' == 'test'"
      node-prefix-id: n-
      from:
        uri: direct:stage
        steps:
          - set-body: { id: s, simple: "${routeId} ${stepId}" }
          - setBody: { disabled: "{{skip}}", constant: wrong }
  - routeConfiguration:
      precondition: "{{!skip}}"
      onException: [{ exception: [java.lang.Exception], handled: true }]
  - route:
      error-handler: { default-error-handler: { redelivery-policy: { maximum-redeliveries: 1 } } }
      from: { uri: "direct:fail", steps: [{ to: "mock:out" }] }
tests:
  - name: each route has its own values, ids and beans
    do:
      - { send: { to: direct:a, body: x }, expect: { body: to a first p-s } }
      - { send: { to: direct:b, body: x }, expect: { body: global! second s } }
      - { send: { to: direct:a, body: x }, expect: { body: x } }
      - advance: 1s
    expect: { mocks: { done-a: { count: 2 }, done-b: { count: 1 } } }
  - name: a precondition chooses between routes
    do: [{ send: { to: direct:stage }, expect: { body: r-test n-s } }]
  - name: names with hyphens work, and a configuration with a false precondition handles nothing
    mocks: { out: { failNext: 3 } }
    do:
      - { send: { to: direct:fail, body: a }, expect: { error: transient } }
      - { send: { to: direct:fail, body: b } }
    expect: { mocks: { out: { bodies: [b] } } }
