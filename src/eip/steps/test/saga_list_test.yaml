# A saga of sagaSteps without a name runs in memory.
inline: |
  - beans: [{ name: sagas, type: drom.memorySagaService }]
  - route:
      id: trip
      from:
        uri: direct:trip
        steps:
          - saga:
              completion: mock:confirm
              option: [{ key: guest, constant: ada }]
              steps:
                - sagaStep: { action: "mock:flight", compensation: "direct:undo" }
                - setBody: { simple: "${body}+" }
                - sagaStep: { name: hotel, action: "mock:hotel", compensation: "direct:undo-hotel" }
                - sagaStep: { action: "mock:pay", compensation: "direct:undo" }
                - sagaStep: { action: "mock:mail", compensation: "mock:never" }
          - to: mock:after
  - from:
      uri: direct:undo-hotel
      steps: [to: "mock:hotel-desk", to: "direct:undo"]
  - from:
      uri: direct:undo
      steps:
        - setBody: { simple: "${body} ${exchangeProperty.SagaResult} ${header.guest}" }
        - to: mock:undone
  - route:
      errorHandler:
        deadLetterChannel: { deadLetterUri: "mock:dead", redeliveryPolicy: { maximumRedeliveries: 2 } }
      from:
        uri: direct:retried
        steps:
          - saga:
              steps:
                - sagaStep: { action: "mock:flight", compensation: "mock:undone" }
                - sagaStep: { action: "mock:pay", compensation: "mock:undone" }
  - from:
      uri: direct:seats
      steps:
        - saga:
            steps:
              - split:
                  tokenize: ","
                  steps:
                    - sagaStep: { action: "mock:flight", compensation: "mock:undone" }
              - sagaStep: { steps: [to: "mock:pay"] }
  - from:
      uri: direct:late
      steps:
        - saga:
            steps:
              - sagaStep: { action: "mock:flight", compensation: "mock:undone" }
        - to: mock:after
  - from:
      uri: direct:nested
      steps:
        - saga: { compensation: "mock:never" }
        - to: direct:late
tests:
  - name: all actions run, then the completion
    mocks: { flight: { reply: F1 } }
    do: [{ send: { to: direct:trip, body: rome }, expect: { body: F1+ } }]
    expect:
      mocks:
        confirm: { bodies: [rome], headers: { guest: ada } }
        after: { bodies: [F1+] }
        undone: { count: 0 }
  - name: compensations run in reverse, each with the input and the result of its action
    mocks: { flight: { reply: F1 }, hotel: { reply: H1 }, pay: { failNext: 1, error: rejected } }
    do: [{ send: { to: direct:trip, body: rome }, expect: { error: rejected } }]
    expect:
      mocks:
        undone: { bodies: ["H1  ada", "F1+ H1 ada", "rome F1 ada"] }
        never: { count: 0 }
        confirm: { count: 0 }
        after: { count: 0 }
  - name: a compensation whose target is down holds up no other, and is repeated
    mocks: { hotel-desk: { failNext: 8, error: not_connected }, pay: { failNext: 1 } }
    do:
      - { send: { to: direct:trip, body: rome }, expect: { error: transient } }
      - advance: 5m
    expect:
      log: [the compensation of trip/hotel has failed]
      mocks:
        undone: { bodies: ["rome+  ada", "rome rome ada", "rome+ rome+ ada"] }
  - name: a compensation that always fails is given up
    mocks: { hotel-desk: { failNext: 99, error: rejected }, pay: { failNext: 1 } }
    do:
      - { send: { to: direct:trip, body: rome }, expect: { error: transient } }
      - advance: 1m
    expect:
      log: [the compensation of trip/hotel is given up]
      mocks: { undone: { count: 2 } }
  - name: a redelivery repeats one action
    mocks: { pay: { failNext: 2 } }
    do: [{ send: { to: direct:retried, body: x } }]
    expect: { mocks: { flight: { count: 1 }, pay: { count: 1 }, undone: { count: 0 } } }
  - name: a dead letter compensates each step once
    mocks: { pay: { failNext: 3 } }
    do: [{ send: { to: direct:retried, body: x } }]
    expect: { mocks: { flight: { count: 1 }, dead: { count: 1 }, undone: { count: 2 } } }
  - name: each part of a split is compensated
    mocks: { pay: { failNext: 1 } }
    do: [{ send: { to: direct:seats, body: "a,b,c" }, expect: { error: transient } }]
    expect: { mocks: { undone: { bodies: [c, b, a] } } }
  - name: the saga ends with its list
    mocks: { after: { failNext: 1 } }
    do: [{ send: { to: direct:late, body: x }, expect: { error: transient } }]
    expect: { mocks: { undone: { count: 0 } } }
  - name: a list joins the saga of its caller
    mocks: { after: { failNext: 1 } }
    do: [{ send: { to: direct:nested, body: x }, expect: { error: transient } }]
    expect: { mocks: { undone: { bodies: [x] }, never: { count: 1 } } }
