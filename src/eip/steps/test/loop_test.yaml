inline: |
  - onException:
      exception: [transient]
      redeliveryPolicy: { maximumRedeliveries: 1 }
  - from:
      uri: direct:count
      steps:
        - loop:
            header: n
            steps:
              - setBody: { simple: "${body} ${exchangeProperty.CamelLoopIndex}/${exchangeProperty.CamelLoopSize}" }
              - to: mock:round
  - from:
      uri: direct:copy
      steps:
        - loop: { constant: 3, copy: true }
        - setBody: { simple: "${body}${exchangeProperty.CamelLoopIndex}" }
        - to: mock:round
  - from:
      uri: direct:while
      steps:
        - loop:
            simple: "${body} != 'aaa'"
            doWhile: true
            maxIterations: 2
            steps: [setBody: { simple: "${body}a" }]
tests:
  - name: each round gets the result of the one before
    do:
      - send: { to: direct:count, body: x, headers: { n: "2" } }
        expect: { body: x 0/2 1/2 }
  - name: no round runs for a count that is zero, negative, missing or too large
    do:
      - send: { to: direct:count, headers: { n: 0 } }
      - send: { to: direct:count, headers: { n: -1 } }
      - send: { to: direct:count }
        expect: { error: data, message: no whole number }
      - send: { to: direct:count, headers: { n: 1000001 } }
        expect: { error: rejected, message: more than 1000000 times }
    expect: { mocks: { round: { count: 0 } } }
  - name: a redelivery repeats only the failed step
    mocks: { round: { failNext: 1, error: transient } }
    do: [send: { to: direct:count, body: x, headers: { n: 2 } }]
    expect: { mocks: { round: { bodies: [x 0/2, x 0/2 1/2] } } }
  - name: an error ends the loop
    mocks: { round: { failNext: 1, error: rejected } }
    do:
      - send: { to: direct:count, body: x, headers: { n: 2 } }
        expect: { error: rejected, body: x 0/2 }
  - name: copy begins each round afresh, and without steps the loop takes the rest
    do: [send: { to: direct:copy, body: x }]
    expect: { mocks: { round: { bodies: [x0, x1, x2] } } }
  - name: doWhile checks before each round and has a limit
    do:
      - send: { to: direct:while, body: a }
        expect: { body: aaa }
      - send: { to: direct:while, body: aaa }
        expect: { body: aaa }
      - send: { to: direct:while, body: b }
        expect: { error: rejected, body: baa }
