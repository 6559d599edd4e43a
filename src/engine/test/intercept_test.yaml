inline: |
  - beans:
      - name: db
        type: drom.sqlite
        properties: { file: "{{test.dir}}/t.db", init: "CREATE TABLE t (n INTEGER)", outbox: sends }
  - interceptFrom:
      uri: direct:(door|gate)
      onWhen: { simple: "${body} == 'x'" }
      steps:
        - setBody: { simple: "${header.CamelInterceptedEndpoint}" }
  - interceptSendToEndpoint:
      uri: mock:broker*
      steps:
        - setBody: { simple: "${body}+" }
  - routeConfiguration:
      id: traced
      intercept:
        - intercept:
            steps:
              - to: { uri: seda:trace, pattern: InOnly }
  - route:
      id: door
      from:
        uri: direct:door
        steps:
          - setBody: { simple: "${body}." }
  - route:
      id: each
      from:
        uri: direct:each
        steps:
          - intercept:
              steps:
                - setBody: { simple: "${body}i" }
          - filter:
              constant: true
              steps:
                - setBody: { simple: "${body}1" }
          - setBody: { simple: "${body}2" }
  - route:
      id: guard
      from:
        uri: direct:guard
        steps:
          - intercept:
              onWhen: { simple: "${body} == 'x'" }
              steps:
                - stop: {}
          - to: mock:out
  - route:
      id: traced
      routeConfigurationId: traced
      from:
        uri: direct:traced
        steps:
          - log: one
          - log: two
  - route:
      id: trace
      routeConfigurationId: traced
      from:
        uri: seda:trace
        steps:
          - to: mock:trace
  - route:
      id: skip
      from:
        uri: direct:skip
        steps:
          - interceptSendToEndpoint:
              uri: mock://out
              onWhen: { simple: "${body} == 'x'" }
              skipSendToOriginalEndpoint: true
              steps:
                - to: mock:instead
          - to: mock:out
          - toD: mock:${header.to}
          - to: { uri: mock, parameters: { name: out } }
  - route:
      id: other
      from:
        uri: direct:other
        steps:
          - toD: mock:${body}
  - route:
      id: after
      from:
        uri: direct:after
        steps:
          - interceptSendToEndpoint:
              uri: mock:*
              afterUri: mock:after
              steps:
                - to: mock:before
          - to: mock:out
  - route:
      id: unit
      from:
        uri: direct:unit
        steps:
          - transacted: {}
          - to: "sql:INSERT INTO t VALUES (1)"
          - to: mock:broker?transacted=true
          - to: mock:broker2?transacted=true
          - to: mock:last
  - route:
      id: second
      from:
        uri: direct:second
        steps:
          - transacted: {}
          - to: "sql:INSERT INTO t VALUES (1)"
          - to: mock:broker?transacted=true
tests:
  - name: interceptFrom applies to matching sources and messages
    do:
      - send: { to: direct:door, body: x }
        expect: { body: "direct://door." }
      - send: { to: direct:door, body: z }
        expect: { body: z. }
      - send: { to: direct:door, body: null }
        expect: { body: "." }
  - name: intercept runs before every step, nested ones too
    do:
      - send: { to: direct:each, body: x }
        expect: { body: xii1i2 }
  - name: an interceptor can stop a message
    do:
      - send: { to: direct:guard, body: x }
      - send: { to: direct:guard, body: z }
    expect:
      mocks: { out: { bodies: [z] } }
  - name: an interceptor does not intercept the routes that it reaches
    do:
      - send: { to: direct:traced, body: x }
      - advance: 1s
    expect:
      mocks: { trace: { count: 2 } }
  - name: a send is replaced however its URI is written
    do:
      - send: { to: direct:skip, body: x, headers: { to: out } }
      - send: { to: direct:skip, body: z, headers: { to: out } }
    expect:
      mocks: { instead: { bodies: [x, x, x] }, out: { bodies: [z, z, z] } }
  - name: the dynamic sends of other routes are left alone
    do:
      - send: { to: direct:other, body: out }
    expect:
      mocks: { out: { count: 1 }, before: { count: 0 } }
  - name: afterUri follows a failed send too, which stays failed
    mocks: { out: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:after, body: x }
        expect: { error: transient }
      - send: { to: direct:after, body: x }
    expect:
      mocks: { before: { count: 2 }, after: { count: 2 }, out: { count: 1 } }
  - name: a failed interceptor prevents the send
    mocks: { before: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:after, body: x }
        expect: { error: transient }
    expect:
      mocks: { out: { count: 0 }, after: { count: 0 } }
  - name: in a transaction the interceptor runs at once and the send after the commit
    mocks: { last: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:unit, body: a, headers: { n: 2 } }
        expect: { error: transient }
      - send: { to: direct:unit, body: b, headers: { n: 2 } }
        expect: { body: b++ }
      - send: { to: direct:second, body: c }
      - advance: 5s
    expect:
      mocks: { broker: { bodies: [b+, c+] }, broker2: { bodies: [b++] } }
