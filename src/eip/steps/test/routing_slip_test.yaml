inline: |
  - onException:
      exception: [transient]
      redeliveryPolicy: { maximumRedeliveries: 1 }
  - onException: { exception: [denied], continued: true }
  - from: { uri: "direct:slip", steps: [routingSlip: way, to: "mock:end"] }
  - from: { uri: "direct:lenient", steps: [routingSlip: { header: way, uriDelimiter: ";", ignoreInvalidEndpoints: true }] }
  - from: { uri: "direct:router", steps: [dynamicRouter: { header: way, maxIterations: 3 }] }
  - from: { uri: "direct:stamp", steps: [setBody: { simple: "${body} ${exchangeProperty.CamelSlipEndpoint}" }] }
  - from: { uri: "direct:first", steps: [setHeader: { name: way, constant: "direct:stamp,direct:last" }] }
  - from: { uri: "direct:last", steps: [removeHeader: way] }
  - from: { uri: "direct:stop", steps: [stop: {}] }
tests:
  - name: each endpoint gets the reply of the one before, and the list is read once
    do:
      - send: { to: direct:slip, body: x, headers: { way: "direct:stamp, direct:last, direct:stamp" } }
        expect: { body: "x direct://stamp direct://stamp" }
  - name: an empty slip does nothing, and a missing one fails
    do:
      - send: { to: direct:slip, body: x, headers: { way: "" } }
      - { send: { to: direct:slip, body: y }, expect: { error: E0801 } }
    expect: { mocks: { end: { bodies: [x] } } }
  - name: a redelivery does not visit earlier endpoints again
    mocks: { b: { failNext: 1, error: transient } }
    do: [send: { to: direct:slip, headers: { way: ["mock:a", "mock:b", "mock:c"] } }]
    expect: { mocks: { a: { count: 1 }, b: { count: 1 }, c: { count: 1 } } }
  - name: a continued error goes on with the next endpoint
    mocks: { a: { failNext: 1, error: denied } }
    do: [send: { to: direct:slip, headers: { way: "mock:a,mock:b" } }]
    expect: { mocks: { a: { count: 0 }, b: { count: 1 } } }
  - name: an error or a stop ends the slip
    mocks: { a: { failNext: 1, error: rejected } }
    do:
      - send: { to: direct:slip, headers: { way: "mock:a,mock:end" } }
        expect: { error: rejected }
      - send: { to: direct:slip, headers: { way: "direct:stop,mock:end" } }
    expect: { mocks: { end: { count: 0 } } }
  - name: an invalid endpoint can be skipped, but message data cannot name a folder
    do:
      - send: { to: direct:lenient, headers: { way: "nosuch:x;mock:a" } }
      - send: { to: direct:lenient, body: x, headers: { way: "file:{{test.dir}}/out" } }
        expect: { error: rejected, message: message data names an endpoint }
    expect: { mocks: { a: { count: 1 } } }
  - name: a router asks again until the expression is empty
    do:
      - send: { to: direct:router, body: x, headers: { way: "direct:first" } }
        expect: { body: "x direct://stamp" }
  - name: a router that never ends fails the message
    do:
      - send: { to: direct:router, headers: { way: "mock:a" } }
        expect: { error: rejected, message: more than 3 times }
    expect: { mocks: { a: { count: 3 } } }
