failOnWarning: true
inline: |
  - beans:
      - { name: db, type: drom.sqlite, properties: { file: "{{test.dir}}/a.db" } }
      - { name: sagas, type: drom.sqlSagaService }
  - routeTemplate:
      id: big
      from: { uri: "kamelet:source", steps: [filter: { simple: "${body} > 1" }, to: "mock:a"] }
  - from:
      uri: direct:both
      steps:
        - split: { simple: "${body}" }
        - filter: { simple: "${body} > 1" }
        - to: mock:a
  - from:
      uri: direct:inner
      steps:
        - step: { steps: [filter: { simple: "${body} > 1" }, to: "mock:b"] }
        - to: mock:a
  - from:
      uri: direct:status
      steps:
        - filter: { simple: "${body} > 1", statusPropertyName: big, suppressWarnings: unlike-camel }
        - setBody: { exchangeProperty: big }
  - from:
      uri: direct:merged
      steps:
        - split: { simple: "${body}", aggregationStrategy: GroupedBody, suppressWarnings: unlike-camel }
        - to: mock:a
  - from:
      uri: direct:counted
      steps:
        - split: { simple: "${body}", suppressWarnings: unlike-camel }
        - setBody: { exchangeProperty: CamelSplitSize }
  - from:
      uri: direct:kamelet
      steps:
        - to: kamelet:big
        - to: mock:b
  - from:
      uri: direct:saga
      steps:
        - filter: { simple: "${body} > 1" }
        - saga: { compensation: "mock:a", steps: [log: in] }
        - throwException: { exceptionType: data, message: late }
  - from:
      uri: direct:stored
      steps:
        - saga:
            name: big
            correlation: { simple: "${body}" }
            steps:
              - filter: { simple: "${body} > 1" }
              - sagaStep: { name: send, action: "mock:a" }
tests:
  - name: a split and a filter without steps take those that follow
    do:
      - send: { to: "direct:both", body: [1, 2, 3] }
        expect: { body: [1, 2, 3] }
    expect: { mocks: { a: { bodies: [2, 3] } } }
  - name: they take only the rest of their block
    do:
      - send: { to: "direct:inner", body: 1 }
        expect: { body: 1 }
    expect: { mocks: { a: { count: 1 }, b: { count: 0 } } }
  - name: they take only the rest of their kamelet
    do:
      - send: { to: "direct:kamelet", body: 1 }
        expect: { body: 1 }
      - send: { to: "direct:kamelet", body: 2 }
        expect: { body: 2 }
    expect: { mocks: { a: { bodies: [2] }, b: { count: 2 } } }
  - name: one that acts without steps takes none
    do:
      - send: { to: "direct:status", body: 1 }
        expect: { body: false }
      - send: { to: "direct:counted", body: [5, 6] }
        expect: { body: 2 }
      - send: { to: "direct:merged", body: "a,b" }
        expect: { body: [a, b] }
    expect: { mocks: { a: { bodies: [[a, b]] } } }
  - name: a saga behind a filter lasts until the route ends
    do:
      - send: { to: "direct:saga", body: 2 }
        expect: { error: data }
      - advance: 5s
    expect: { mocks: { a: { count: 1 } } }
  - name: the plan of a stored saga has the same tree
    do:
      - send: { to: "direct:stored", body: 1 }
      - send: { to: "direct:stored", body: 2 }
      - advance: 5s
    expect: { mocks: { a: { bodies: [2] } } }
