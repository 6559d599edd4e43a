inline: |
  - onCompletion:
      steps:
        - setBody: { simple: "${body} ${routeId}" }
        - to: direct:audit
  - route:
      id: audit
      from:
        uri: direct:audit
        steps:
          - to: mock:audit
  - route:
      id: main
      from:
        uri: direct:main
        steps:
          - to: direct:sub
          - setBody: { simple: "${body}2" }
  - route:
      id: sub
      from:
        uri: direct:sub
        steps:
          - setBody: { simple: "${body}1" }
  - route:
      id: outcome
      from:
        uri: direct:outcome
        steps:
          - onCompletion:
              onCompleteOnly: true
              steps:
                - to: mock:good
          - onCompletion:
              onFailureOnly: true
              useOriginalMessage: true
              steps:
                - to: mock:bad
          - setBody: { simple: "${body}1" }
          - to: mock:out
  - route:
      id: before
      from:
        uri: direct:before
        steps:
          - onCompletion:
              mode: BeforeConsumer
              onWhen: { simple: "${body} == 'x'" }
              steps:
                - setBody: { simple: "${body}!" }
                - to: mock:last
          - to: mock:out
          - stop: {}
  - route:
      id: parallel
      from:
        uri: direct:parallel
        steps:
          - onCompletion:
              parallelProcessing: true
              steps:
                - delay: { constant: 1000 }
                - setBody: { simple: "${body} late" }
                - to: mock:out
          - to: mock:out
  - route:
      id: source
      from:
        uri: seda:source
        steps:
          - throwException: { exceptionType: data, message: broken }
          - onCompletion:
              steps:
                - setBody: { simple: "${exception.message}" }
                - to: mock:bad
tests:
  - name: it runs on a copy at the end, once for each route, and does not trigger itself
    do:
      - send: { to: direct:main, body: x }
        expect: { body: x12 }
    expect:
      mocks: { audit: { bodies: [x12 sub, x12 main] } }
  - name: its failure does not fail the message
    mocks: { audit: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:sub, body: x }
        expect: { body: x1 }
    expect:
      mocks: { audit: { count: 0 } }
  - name: a route's own replace the shared one and see the outcome
    mocks: { out: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:outcome, body: a }
        expect: { error: transient }
      - send: { to: direct:outcome, body: b }
    expect:
      mocks: { bad: { bodies: [a] }, good: { bodies: [b1] }, audit: { count: 0 } }
  - name: BeforeConsumer changes the reply, also after stop
    do:
      - send: { to: direct:before, body: x }
        expect: { body: x! }
      - send: { to: direct:before, body: null }
    expect:
      mocks: { last: { count: 1 } }
  - name: BeforeConsumer keeps a failure
    mocks: { out: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:before, body: x }
        expect: { error: transient }
    expect:
      mocks: { last: { count: 1 } }
  - name: BeforeConsumer can fail the message
    mocks: { last: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:before, body: x }
        expect: { error: transient }
  - name: parallelProcessing does not hold up the reply
    do:
      - send: { to: direct:parallel, body: a }
      - advance: 10ms
      - send: { to: direct:parallel, body: b }
      - advance: 2s
    expect:
      mocks: { out: { bodies: [a, b, a late, b late] } }
  - name: it sees the error of a message from a source
    do:
      - send: { to: seda:source, body: x, pattern: InOnly }
      - advance: 1s
    expect:
      mocks: { bad: { bodies: [broken] } }
