inline: |
  - beans:
      - { name: db, type: drom.sqlite, properties: { file: ":memory:" } }
      - { name: sagas, type: drom.sqlSagaService, properties: { maxRetryAttempts: 2, lease: 1h, retention: 0 } }
  - from:
      uri: direct:plan
      steps:
        - saga:
            name: plan
            correlation: { constant: one }
            completion: mock:completed
            result: { simple: "${variable.cancel ?: 'ran out'}" }
            event:
              - { name: cancel, steps: [sagaStep: { name: goodbye, action: "mock:goodbye" }] }
              - { name: fraud, steps: [sagaReject: fraud] }
              - { name: gift, steps: [sagaComplete: {}, sagaStep: { name: never, action: "mock:never" }] }
            steps:
              - sagaStep: { name: open, action: "mock:open", compensation: "mock:close" }
              - sagaWait: { name: trial, timeout: 14d, onTimeout: continue }
              - loop:
                  header: months
                  steps:
                    - sagaStep:
                        name: charge
                        compensation: direct:refund
                        steps:
                          - setBody: { simple: "${exchangeProperty.SagaKey.substring(37)} ${exchangeProperty.CamelLoopIndex}/${exchangeProperty.CamelLoopSize}" }
                          - to: mock:charge
                          - delay: { constant: 3600000 }
                          - validate: { simple: "${exchangeProperty.CamelLoopIndex} != 3" }
                    - filter:
                        simple: "${exchangeProperty.CamelLoopIndex} != 1"
                        steps: [sagaWait: { name: month, timeout: 30d, onTimeout: continue }]
  - from: { uri: "direct:refund", steps: [setBody: { simple: "${exchangeProperty.SagaKey.substring(37)}" }, to: "mock:refund"] }
  - from:
      uri: direct:poll
      steps:
        - saga:
            name: poll
            correlation: { constant: one }
            result: { simple: "${exchangeProperty.SagaInput} ${exchangeProperty.SagaResults[ask]} ${body}" }
            steps:
              - loop:
                  doWhile: true
                  copy: true
                  maxIterations: 5
                  simple: "${body} != 'job 2'"
                  steps:
                    - sagaStep: { name: ask, steps: [setBody: { simple: "${body} ${exchangeProperty.CamelLoopIndex}${exchangeProperty.SagaResults[ask]}" }, to: "mock:ask"] }
                    - sagaWait: { name: pause, timeout: 1m, onTimeout: continue }
  - from:
      uri: direct:cart
      steps:
        - saga:
            name: cart
            correlation: { constant: one }
            steps:
              - loop:
                  header: rounds
                  steps:
                    - sagaWait: { name: item, timeout: 1h, onTimeout: continue }
                    - sagaStep: { name: add, steps: [setBody: { simple: "${variable.item ?: 'none'}" }, to: "mock:add"] }
              - sagaWait: { name: paid }
  - from:
      uri: direct:race
      steps:
        - saga:
            name: race
            correlation: { constant: one }
            steps:
              - multicast:
                  parallelProcessing: true
                  steps:
                    - pipeline:
                        steps:
                          - sagaStep: { name: slow, compensation: "mock:unslow", completion: "mock:confirm", steps: [delay: { constant: 60000 }, to: "mock:slow"] }
                          - sagaStep: { name: next, action: "mock:never" }
                    - split:
                        simple: "${range(0,2)}"
                        parallelProcessing: true
                        steps: [sagaWait: { name: won }, sagaComplete: {}]
              - sagaStep: { name: after, action: "mock:never" }
  - from:
      uri: direct:nest
      steps:
        - saga:
            name: nest
            correlation: { constant: one }
            steps:
              - sagaStep: { name: first, action: "mock:open", compensation: "mock:close" }
              - loop:
                  constant: 2
                  steps:
                    - split:
                        simple: "${range(0,2)}"
                        steps:
                          - loop:
                              constant: 2
                              steps: [sagaStep: { name: s, forwardOnly: true, steps: [setBody: { simple: "${exchangeProperty.SagaKey.substring(37)}" }, to: "mock:s"] }]
                    - sagaStep: { name: sum, steps: [setBody: { simple: "${exchangeProperty.SagaResults[s]}" }, to: "mock:sum"] }
              - loop: { constant: 1000, steps: [filter: { header: no, steps: [sagaStep: { name: never, action: "mock:never" }] }] }
              - sagaWait: { name: last }
  - from:
      uri: direct:bills
      steps:
        - saga:
            name: bills
            correlation: { constant: one }
            steps:
              - loop:
                  constant: 2
                  steps:
                    - sagaWait: { name: sent, timeout: 1h, onTimeout: continue }
                    - filter:
                        simple: "${exchangeProperty.CamelLoopIndex} > 0"
                        steps:
                          - sagaWait:
                              name: answer
                              event: [{ name: paid, steps: [sagaStep: { name: thank, action: "mock:thank" }] }, { name: bounced }]
  - from: { uri: "direct:bill", steps: [toD: "saga:signal?name=bills&event=${body}&correlation=one&round=0"] }
  - from: { uri: "direct:signal", steps: [toD: "saga:signal?name=${header.saga}&event=${header.event}&correlation=one"] }
  - from: { uri: "direct:item", steps: [to: "saga:signal?name=cart&event=item&correlation=one&messageId=${body}"] }
  - from: { uri: "direct:round", steps: [to: "saga:signal?name=cart&event=item&correlation=one&round=${body}"] }
  - from: { uri: "direct:won", steps: [to: "saga:signal?name=race&event=won&correlation=one&item=${body}"] }
  - from: { uri: "direct:undo", steps: [toD: "saga:compensate?name=${body}&correlation=one"] }
  - from: { uri: "direct:status", steps: [toD: "saga:status?name=${body}&correlation=one"] }
tests:
  - name: each round has its own key, and the saga completes after the last
    do:
      - send: { to: "direct:plan", headers: { months: 3 } }
      - advance: 80d
      - { send: { to: "direct:status", body: plan }, expect: { body: ran out, headers: { SagaStatus: completed } } }
      - { send: { to: "direct:signal", headers: { saga: plan, event: cancel } }, expect: { headers: { SagaSignal: late } } }
    expect:
      mocks: { charge: { bodies: [charge/0/do 0/3, charge/1/do 1/3, charge/2/do 2/3] }, goodbye: { count: 0 }, completed: { count: 1 } }
  - name: a failure compensates its round and the steps before the loop
    do:
      - send: { to: "direct:plan", headers: { months: 12 } }
      - advance: 80d
    expect:
      sagas: { plan/one: compensated }
      mocks: { refund: { bodies: [charge/3/undo] }, close: { count: 1 } }
  - name: an event ends the trial, and the saga completes without a compensation
    do:
      - send: { to: "direct:plan", headers: { months: 3 } }
      - { send: { to: "direct:signal", body: too dear, headers: { saga: plan, event: cancel } }, expect: { headers: { SagaSignal: accepted } } }
      - { send: { to: "direct:signal", headers: { saga: plan, event: cancel } }, expect: { headers: { SagaSignal: duplicate } } }
      - { send: { to: "direct:signal", headers: { saga: plan, event: fraud } }, expect: { headers: { SagaSignal: late } } }
      - advance: 80d
      - { send: { to: "direct:status", body: plan }, expect: { body: too dear, headers: { SagaStatus: completed } } }
    expect:
      mocks: { charge: { count: 0 }, goodbye: { count: 1 }, close: { count: 0 }, completed: { count: 1 } }
  - name: the same event ends a wait of any round
    do:
      - send: { to: "direct:plan", headers: { months: 12 } }
      - advance: 50d
      - send: { to: "direct:signal", headers: { saga: plan, event: cancel } }
      - advance: 80d
    expect:
      sagas: { plan/one: completed }
      mocks: { charge: { count: 3 }, goodbye: { count: 1 }, refund: { count: 0 } }
  - name: an event that comes during the last call is taken after it
    do:
      - send: { to: "direct:plan", headers: { months: 2 } }
      - advance: 63450m
      - { send: { to: "direct:signal", headers: { saga: plan, event: cancel } }, expect: { headers: { SagaSignal: accepted } } }
      - advance: 1h
    expect:
      sagas: { plan/one: completed }
      mocks: { charge: { count: 2 }, goodbye: { count: 1 } }
  - name: an event that rejects compensates the round that it has ended
    do:
      - send: { to: "direct:plan", headers: { months: 12 } }
      - advance: 50d
      - send: { to: "direct:signal", headers: { saga: plan, event: fraud } }
    expect:
      sagas: { plan/one: compensated }
      mocks: { refund: { bodies: [charge/2/undo] }, close: { count: 1 } }
  - name: the steps of an event can end early too
    do:
      - send: { to: "direct:plan", headers: { months: 12 } }
      - send: { to: "direct:signal", headers: { saga: plan, event: gift } }
    expect: { sagas: { plan/one: completed }, mocks: { never: { count: 0 } } }
  - name: a count that is no number fails the saga
    do:
      - send: { to: "direct:plan", headers: { months: many } }
      - advance: 15d
    expect: { sagas: { plan/one: compensated }, log: ["the count of a loop is a text"] }
  - name: the condition sees the round before, and with copy each round begins anew
    do:
      - send: { to: "direct:poll", body: job }
      - advance: 1h
      - { send: { to: "direct:status", body: poll }, expect: { body: job job 2 job 2 } }
    expect:
      mocks: { ask: { bodies: [job 0, job 1, job 2] } }
  - name: a loop that would not end fails at its limit
    do:
      - send: { to: "direct:poll", body: other }
      - advance: 1h
    expect: { sagas: { poll/one: compensated }, mocks: { ask: { count: 5 } }, log: ["more than 5 rounds"] }
  - name: each signal ends one round, and its duplicate none
    do:
      - { send: { to: "direct:item", body: a }, expect: { headers: { SagaSignal: unmatched } } }
      - send: { to: "direct:item", body: b }
      - send: { to: "direct:cart", headers: { rounds: 4 } }
      - { send: { to: "direct:item", body: a }, expect: { headers: { SagaSignal: duplicate } } }
      - { send: { to: "direct:signal", headers: { saga: cart, event: item } }, expect: { error: config, message: is in a loop } }
      - advance: 90m
      - { send: { to: "direct:item", body: c }, expect: { headers: { SagaSignal: accepted } } }
      - { send: { to: "direct:item", body: d }, expect: { headers: { SagaSignal: late, SagaStatus: waiting } } }
      - send: { to: "direct:signal", headers: { saga: cart, event: paid } }
      - { send: { to: "direct:item", body: c }, expect: { headers: { SagaSignal: duplicate, SagaStatus: completed } } }
    expect:
      mocks: { add: { bodies: [a, b, none, c] } }
  - name: a signal for one round counts for no other
    do:
      - send: { to: "direct:cart", headers: { rounds: 3 } }
      - { send: { to: "direct:round", body: 1 }, expect: { error: transient, message: has not begun the round } }
      - advance: 90m
      - { send: { to: "direct:round", body: 0 }, expect: { headers: { SagaSignal: late } } }
      - { send: { to: "direct:round", body: 1 }, expect: { headers: { SagaSignal: accepted } } }
      - { send: { to: "direct:round", body: 1 }, expect: { headers: { SagaSignal: duplicate } } }
      - advance: 90m
    expect:
      mocks: { add: { bodies: [none, 1, none] } }
  - name: nor does one that its round has accepted and not taken
    do:
      - send: { to: "direct:bills" }
      - send: { to: "direct:bill", body: paid }
      - advance: 3h
    expect:
      sagas: { bills/one: waiting }
      mocks: { thank: { count: 0 } }
      log: ["drops 1 signal for 'paid'"]
  - name: signals that no round has taken are reported at the end
    do:
      - send: { to: "direct:item", body: a }
      - send: { to: "direct:item", body: b }
      - send: { to: "direct:item", body: c }
      - send: { to: "direct:cart", headers: { rounds: 1 } }
      - send: { to: "direct:signal", headers: { saga: cart, event: paid } }
    expect:
      log: ["(cart/one) drops 2 signals for 'item', which no wait has taken"]
  - name: an early end waits for the call of another branch, and begins no further one
    do:
      - send: { to: "direct:race" }
      - { send: { to: "direct:won", body: 2 }, expect: { headers: { SagaSignal: late } } }
      - send: { to: "direct:won", body: 1 }
      - advance: 1s
      - { send: { to: "direct:won", body: 0 }, expect: { headers: { SagaSignal: late, SagaStatus: running } } }
      - advance: 1m
    expect:
      sagas: { race/one: completed }
      mocks: { slow: { count: 1 }, confirm: { count: 1 }, unslow: { count: 0 }, never: { count: 0 } }
      log: ["race/one has no wait for the signal 'won[2]'"]
  - name: if that call fails, the saga is compensated after all
    mocks: { slow: { failNext: 1 } }
    do:
      - send: { to: "direct:race" }
      - send: { to: "direct:won", body: 1 }
      - advance: 2m
    expect: { sagas: { race/one: compensated }, mocks: { unslow: { count: 1 }, confirm: { count: 0 } } }
  - name: loops and splits nest, and a forwardOnly step of an earlier round still counts
    do:
      - send: { to: "direct:nest" }
      - { send: { to: "direct:undo", body: nest }, expect: { headers: { SagaStatus: waiting } } }
    expect:
      mocks:
        s: { bodies: [s/0/0/0/do, s/0/0/1/do, s/0/1/0/do, s/0/1/1/do, s/1/0/0/do, s/1/0/1/do, s/1/1/0/do, s/1/1/1/do] }
        sum: { bodies: [[s/0/0/1/do, s/0/1/1/do], [s/1/0/1/do, s/1/1/1/do]] }
        close: { count: 0 }
      sql: [{ query: "SELECT count(*) < 16 FROM drom_saga_step", rows: [1] }]
      log: ["too late to compensate the saga nest/one, which has reached a forwardOnly step"]
