inline: |
  - beans:
      - { name: db, type: drom.sqlite, properties: { file: ":memory:" } }
      - { name: sagas, type: drom.sqlSagaService, properties: { maxRetryAttempts: 2 } }
  - from:
      uri: direct:order
      steps:
        - saga:
            name: order
            correlation: { constant: one }
            steps:
              - sagaStep: { name: open, action: "mock:open", compensation: "direct:close" }
              - split:
                  tokenize: ","
                  steps:
                    - sagaStep: { name: hold, action: "mock:hold", compensation: "mock:free", compensationReply: freed, compensationRefusal: kept }
              - sagaWait: { name: ticket }
              - sagaWait: { name: approved }
              - sagaWait: { name: paid }
  - from:
      uri: direct:close
      steps:
        - setBody: { simple: "${exchangeProperty.SagaVariables?[ticket]}" }
        - to: mock:close
        - log: "also ${variable.ticket}"
  - from: { uri: "direct:signal", steps: [toD: "saga:signal?name=order&event=${header.event}&correlation=one"] }
  - from: { uri: "direct:freed", steps: [to: "saga:signal?name=order&event=freed&item=${body}&correlation=one"] }
  - from: { uri: "direct:kept", steps: [to: "saga:signal?name=order&event=kept&item=${body}&correlation=one"] }
  - from: { uri: "direct:cancel", steps: [to: "saga:compensate?name=order&correlation=one"] }
  - from: { uri: "direct:status", steps: [to: "saga:status?name=order&correlation=one"] }
  - from:
      uri: direct:plan
      steps:
        - saga:
            name: plan
            correlation: { constant: one }
            steps:
              - loop:
                  constant: 2
                  steps:
                    - sagaWait: { name: print, timeout: 1h, onTimeout: continue }
                    - sagaWait: { name: settle, event: [{ name: settled }, { name: waived }] }
  - from: { uri: "direct:round", steps: [toD: "saga:signal?name=plan&event=${body}&correlation=one&round=${header.round}"] }
  - from: { uri: "direct:any", steps: [to: "saga:signal?name=plan&event=waived&correlation=one&messageId=a"] }
  - from:
      uri: direct:rent
      steps:
        - saga:
            name: rent
            correlation: { constant: one }
            option: [{ key: start, simple: "${body}" }]
            steps:
              - sagaStep: { name: deposit, action: "mock:deposit" }
              - loop:
                  constant: 3
                  steps:
                    - sagaWait: { name: first, deadline: { simple: "${header.start}/P0M" }, timeZone: UTC, onTimeout: continue }
                    - sagaWait: { name: due, deadline: { simple: "${header.start}/P${exchangeProperty.CamelLoopIndex}M" }, timeZone: Europe/Berlin, onTimeout: continue }
                    - sagaStep: { name: charge, steps: [setBody: { simple: "${date-with-timezone:now:Europe/Berlin:MM-dd HH}" }, to: "mock:charge"] }
  - from:
      uri: direct:vote
      steps:
        - saga:
            name: vote
            correlation: { constant: one }
            steps:
              - sagaStep: { name: before, steps: [setVariable: { name: seat, constant: old }] }
              - multicast:
                  steps:
                    - sagaStep: { name: book, steps: [setVariable: { name: seat, constant: new }], compensation: "direct:seat" }
              - sagaWait: { name: pause, timeout: 1m, onTimeout: continue }
              - sagaWait: { name: votes, count: 2, timeout: 1h, onTimeout: continue }
              - sagaReject: over
  - from: { uri: "direct:seat", steps: [setBody: { simple: "${exchangeProperty.SagaVariables[seat]}" }, to: "mock:seat"] }
  - from: { uri: "direct:ballot", steps: [to: "saga:signal?name=vote&event=votes&correlation=one&messageId=${body}"] }
  - from: { uri: "direct:month", steps: [setBody: { simple: "${date-with-timezone:header.d+1M-1h:Europe/Berlin:MM-dd HH}" }] }
tests:
  - name: each compensation waits for its own reply, and reads what later steps have learnt
    do:
      - send: { to: "direct:order", body: "a,b" }
      - send: { to: "direct:signal", body: T-7, headers: { event: ticket } }
      - send: { to: "direct:signal", headers: { event: paid } }
      - { send: { to: "direct:cancel" }, expect: { headers: { SagaStatus: compensating } } }
      - { send: { to: "direct:freed", body: 0 }, expect: { headers: { SagaSignal: late } } }
      - { send: { to: "direct:freed", body: 1 }, expect: { headers: { SagaSignal: accepted } } }
      - { send: { to: "direct:freed", body: 1 }, expect: { headers: { SagaSignal: duplicate, SagaStatus: compensating } } }
      - { send: { to: "direct:kept", body: 1 }, expect: { headers: { SagaSignal: late } } }
      - send: { to: "direct:freed", body: 0 }
      - { send: { to: "direct:status" }, expect: { headers: { SagaStatus: compensated } } }
    expect:
      mocks: { free: { bodies: [b, a] }, close: { bodies: [T-7] } }
      log: ["drops 1 signal for 'paid'", "also T-7"]
  - name: without a reply the compensation is repeated, and then given up
    do:
      - send: { to: "direct:order", body: a }
      - send: { to: "direct:cancel" }
      - advance: 20m
      - { send: { to: "direct:status" }, expect: { headers: { SagaStatus: compensation_failed, SagaError: "hold[0]: no reply has come in time" } } }
    expect:
      mocks: { free: { count: 2 } }
  - name: a refusal parks the saga at once
    do:
      - send: { to: "direct:order", body: a }
      - send: { to: "direct:cancel" }
      - { send: { to: "direct:kept", body: 0 }, expect: { headers: { SagaSignal: accepted } } }
      - { send: { to: "direct:kept", body: 0 }, expect: { headers: { SagaSignal: duplicate, SagaStatus: compensation_failed } } }
    expect:
      mocks: { free: { count: 1 }, close: { count: 1 } }
  - name: a round takes one event, also before it has come to its wait
    do:
      - send: { to: "direct:plan" }
      - { send: { to: "direct:round", body: waived, headers: { round: 0 } }, expect: { headers: { SagaSignal: accepted } } }
      - { send: { to: "direct:round", body: settled, headers: { round: 0 } }, expect: { headers: { SagaSignal: late } } }
      - { send: { to: "direct:round", body: waived, headers: { round: 0 } }, expect: { headers: { SagaSignal: duplicate } } }
      - { send: { to: "direct:any" }, expect: { headers: { SagaSignal: accepted } } }
      - { send: { to: "direct:round", body: waived, headers: { round: 0 } }, expect: { headers: { SagaSignal: duplicate } } }
      - advance: 90m
      - { send: { to: "direct:round", body: settled, headers: { round: 1 } }, expect: { headers: { SagaSignal: late } } }
  - name: months count from their start, in the zone
    do:
      - send: { to: "direct:rent", body: "2024-01-31T09:30:00+01:00" }
      - advance: 150d
    expect:
      mocks: { charge: { bodies: ["01-31 09", "02-29 09", "03-31 09"] } }
  - name: a deadline of the first message is read before the first action
    do:
      - { send: { to: "direct:rent", body: "31 January" }, expect: { headers: { SagaStatus: compensated } } }
    expect:
      mocks: { deposit: { count: 0 } }
  - name: a variable of a branch outlives the join, and too few signals are reported
    do:
      - send: { to: "direct:vote" }
      - send: { to: "direct:ballot", body: a }
      - advance: 2h
    expect:
      mocks: { seat: { bodies: [new] } }
      log: ["drops 1 signal for 'votes'"]
  - name: a wait accepts no more early signals than it takes
    do:
      - send: { to: "direct:vote" }
      - send: { to: "direct:ballot", body: a }
      - { send: { to: "direct:ballot", body: b }, expect: { headers: { SagaSignal: accepted } } }
      - { send: { to: "direct:ballot", body: c }, expect: { headers: { SagaSignal: duplicate } } }
  - name: a date moves by months
    do:
      - { send: { to: "direct:month", headers: { d: "2027-01-30T23:30:00Z" } }, expect: { body: "02-27 23" } }
