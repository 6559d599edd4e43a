inline: |
  - beans:
      - { name: db, type: drom.sqlite, properties: { file: ":memory:" } }
      - { name: sagas, type: drom.sqlSagaService }
  - from:
      uri: direct:joined
      steps:
        - saga:
            name: joined
            correlation: { constant: one }
            steps:
              - multicast:
                  parallelProcessing: true
                  steps:
                    - sagaWait: { name: paid }
                    - sagaWait: { name: late, timeout: 1s, onTimeout: continue }
                    - multicast:
                        steps:
                          - sagaWait: { name: answer, event: [{ name: good }, { name: bad }] }
                    - split:
                        simple: "${body}"
                        steps:
                          - sagaWait: { name: packed }
              - sagaStep:
                  name: tell
                  steps:
                    - setBody: { json: ["${variable.paid}", "${variable.late}", "${variable.good}", "${variable.bad}", "${variable.packed}"] }
                    - to: mock:told
  - from: { uri: "direct:paid", steps: [to: "saga:signal?name=joined&event=paid&correlation=one"] }
  - from: { uri: "direct:good", steps: [to: "saga:signal?name=joined&event=good&correlation=one"] }
  - from: { uri: "direct:bad", steps: [to: "saga:signal?name=joined&event=bad&correlation=one"] }
  - from: { uri: "direct:packed", steps: [to: "saga:signal?name=joined&event=packed&correlation=one&item=${header.item}"] }
  - from:
      uri: direct:own
      steps:
        - setProperty: { name: SagaInput, constant: mine }
        - to: seda:behind?durable=true
        - saga:
            name: own
            correlation: { constant: one }
            steps:
              - sagaStep: { name: first, action: "log:first" }
              - sagaStep: { name: second, action: "seda:behind?durable=true" }
  - from:
      uri: seda:behind?durable=true
      steps:
        - setBody: { simple: "${exchangeProperty.SagaInput}/${exchangeProperty.SagaResults}" }
        - to: mock:behind
tests:
  - name: the signals of waits in branches are variables after the join
    do:
      - send: { to: "direct:joined", body: [a, b] }
      - send: { to: "direct:packed", body: second, headers: { item: 1 } }
      - send: { to: "direct:paid", body: failed }
      - send: { to: "direct:bad", body: broken }
      - send: { to: "direct:packed", body: first, headers: { item: 0 } }
      - advance: 2s
    expect: { mocks: { told: { bodies: [[failed, null, null, broken, [first, second]]] } } }
  - name: a store keeps a property of the route that has the name of a saga's, and none of the saga
    do:
      - send: { to: "direct:own", body: tea }
      - advance: 2s
    expect: { mocks: { behind: { bodies: [mine/, mine/] } } }
