inline: |
  - beans:
      - { name: db, type: drom.sqlite, properties: { file: ":memory:", init: "CREATE TABLE sent (what TEXT)" } }
      - { name: sagas, type: drom.sqlSagaService, properties: { maxRetryAttempts: 2, lease: 1h } }
  - from:
      uri: direct:items
      steps:
        - saga:
            name: items
            correlation: { constant: one }
            result: { simple: "${exchangeProperty.SagaResults[book]}" }
            steps:
              - sagaStep: { name: first, steps: [setVariable: { name: all, simple: "${body[list]}" }, setBody: { constant: begun }] }
              - split:
                  variable: all
                  parallelProcessing: true
                  steps:
                    - sagaStep:
                        name: book
                        compensation: direct:unbook
                        steps:
                          - delay: { simple: "${body[takes]}" }
                          - validate: { simple: "${body[id]} != 'bad'" }
                          - setBody: { simple: "booked ${body[id]}" }
                    - sagaStep:
                        name: tell
                        steps:
                          - setBody: { simple: "${exchangeProperty.SagaKey.substring(37)} ${exchangeProperty.SagaResults[book]} of ${variable.all.size()} for ${exchangeProperty.SagaInput[who]} ${exchangeProperty.SagaInputHeaders[x]} ${exchangeProperty.SagaResults[first]}" }
                          - to: mock:told
              - sagaStep: { name: after, action: "mock:after" }
  - from: { uri: "direct:unbook", steps: [setBody: { simple: "${body[id]}:${exchangeProperty.SagaResult}" }, to: "mock:unbook"] }
  - from:
      uri: direct:both
      steps:
        - saga:
            name: both
            correlation: { constant: one }
            steps:
              - multicast:
                  parallelProcessing: true
                  steps:
                    - sagaStep: { name: slow, maxAttempts: 2, compensation: "mock:unslow", steps: [delay: { simple: "${body}" }, to: "mock:slow"] }
                    - pipeline:
                        steps:
                          - sagaWait:
                              name: answer
                              deadline: { header: until }
                              timeout: 10h
                              reminder: [{ name: nudge, after: 1h, every: 2h, count: 3, action: "mock:nudge" }]
                              event:
                                - { name: "yes" }
                                - { name: "no", steps: [sagaReject: "because ${variable.no}"] }
                              otherwise: { steps: [sagaStep: { name: escalate, action: "mock:escalate" }] }
                          - sagaStep: { name: next, action: "mock:next" }
                    - filter:
                        header: votes
                        steps: [sagaWait: { name: vote, count: 2 }]
              - sagaStep: { name: joined, steps: [setBody: { simple: "${body} ${exchangeProperty.SagaResults[answer]} ${exchangeProperty.SagaResults[yes]}" }, to: "mock:joined"] }
  - from:
      uri: direct:each
      steps:
        - saga:
            name: each
            correlation: { constant: one }
            steps:
              - split:
                  simple: "${body}"
                  parallelProcessing: true
                  steps:
                    - split:
                        simple: "${body}"
                        steps: [sagaWait: { name: ok }, sagaStep: { name: use, steps: [setBody: { simple: "${body}${variable.ok}" }] }]
              - sagaStep: { name: ship, forwardOnly: true, steps: [setBody: { simple: "${exchangeProperty.SagaResults[use]}" }, to: "mock:ship"] }
              - split: { header: more, steps: [sagaStep: { name: never, action: "mock:never" }] }
  - from:
      uri: direct:outer
      steps:
        - setHeader: { name: apiKey, constant: hidden }
        - transacted: {}
        - saga:
            name: outer
            correlation: { constant: one }
            steps:
              - sagaStep: { name: first, steps: [setVariable: { name: all, simple: "${body}" }, setBody: { simple: "${exchangeProperty.SagaInputHeaders[apiKey]}" }, to: "mock:key"] }
              - split:
                  variable: all
                  steps:
                    - sagaStep:
                        name: item
                        compensation: mock:unitem
                        steps:
                          - removeVariable: { name: all }
                          - saga:
                              name: inner
                              propagation: REQUIRES_NEW
                              correlation: { simple: "${body}" }
                              steps:
                                - filter: { simple: "${exchangeProperty.SagaInput} == 'bad'", steps: [sagaReject: bad] }
                                - sagaStep: { name: use, action: "mock:use" }
  - from:
      uri: direct:confirmed
      steps:
        - saga:
            name: confirmed
            correlation: { constant: one }
            steps:
              - split:
                  id: legs
                  simple: "${body}"
                  steps: [sagaStep: { name: leg, completion: "direct:confirm", steps: [setBody: { simple: "held ${body}" }] }]
              - sagaWait:
                  name: pause
                  timeout: 1d
                  onTimeout: continue
                  reminder:
                    - name: nudge
                      every: 10h
                      transacted: true
                      maxAttempts: 2
                      steps: [to: "sql:INSERT INTO sent VALUES ('nudge')", to: "direct:check"]
  - from: { uri: "direct:check", steps: [validate: { simple: "${exchangeProperty.SagaKey} endsWith '/1/do'" }] }
  - from: { uri: "direct:confirm", steps: [setBody: { simple: "${body}:${exchangeProperty.SagaResults[leg]}" }, to: "mock:confirm"] }
  - from: { uri: "direct:sent", steps: [to: "sql:SELECT count(*) FROM sent?outputType=SelectOne"] }
  - from: { uri: "direct:many", steps: [setBody: { simple: "${range(0,10001)}" }, to: "direct:outer"] }
  - from: { uri: "direct:item", steps: [to: "saga:signal?name=each&event=ok&correlation=one&item=${header.item}"] }
  - from: { uri: "direct:signal", steps: [toD: "saga:signal?name=both&event=${header.event}&correlation=one&messageId=m${body ?: ''}"] }
  - from: { uri: "direct:status", steps: [toD: "saga:status?name=${body}&correlation=one"] }
  - from: { uri: "direct:rollback", steps: [transacted: {}, to: "direct:signal", rollback: { markRollbackOnly: true }] }
tests:
  - name: items run at once, each with its key and its own results, and the join has them in order
    do:
      - send: { to: "direct:items", headers: { x: h }, body: { who: ada, list: [{ id: a, takes: 20000 }, { id: b, takes: 15000 }] } }
        expect: { headers: { SagaStatus: completed }, body: [booked a, booked b] }
      - { send: { to: "direct:status", body: items }, expect: { body: [booked a, booked b] } }
    expect:
      mocks:
        told: { bodies: [tell/1/do booked b of 2 for ada h begun, tell/0/do booked a of 2 for ada h begun] }
        after: { bodies: [begun] }
  - name: a failed item compensates the others, and waits for one that is under way
    do:
      - send: { to: "direct:items", body: { list: [{ id: a, takes: 0 }, { id: bad, takes: 1000 }, { id: c, takes: 5000 }] } }
        expect: { headers: { SagaStatus: compensated } }
      - { send: { to: "direct:status", body: items }, expect: { body: null, headers: { SagaStatus: compensated } } }
    expect:
      mocks: { unbook: { bodies: ["c:booked c", "bad:", "a:booked a"] }, told: { count: 1 }, after: { count: 0 } }
  - name: an item that hangs delays the compensation by 30 s, and its late success starts nothing
    do:
      - send: { to: "direct:items", body: { list: [{ id: bad, takes: 0 }, { id: c, takes: 3600000 }] } }
      - advance: 5s
      - { send: { to: "direct:status", body: items }, expect: { headers: { SagaStatus: compensated } } }
      - advance: 2h
    expect:
      mocks: { unbook: { bodies: ["c:", "bad:"] }, told: { count: 0 } }
  - name: an empty list has empty results
    do:
      - { send: { to: "direct:items", body: { list: [] } }, expect: { body: [], headers: { SagaStatus: completed } } }
  - name: a text is not cut into items
    do:
      - { send: { to: "direct:items", body: { list: "[1,2]" } }, expect: { headers: { SagaStatus: compensated } } }
    expect: { log: ["split1: the value to split is text, not a list"] }
  - name: a signal goes on while another branch has a call under way
    do:
      - { send: { to: "direct:both", body: 600000 }, expect: { headers: { SagaStatus: running, SagaStep: "slow, answer" } } }
      - { send: { to: "direct:signal", headers: { event: "yes" }, body: fine }, expect: { headers: { SagaSignal: accepted } } }
      - { send: { to: "direct:signal", headers: { event: "no" } }, expect: { headers: { SagaSignal: late } } }
      - { send: { to: "direct:signal", headers: { event: vote } }, expect: { headers: { SagaSignal: late } } }
      - advance: 1s
      - { send: { to: "direct:status", body: both }, expect: { headers: { SagaStep: slow } } }
      - advance: 1d
    expect:
      mocks: { slow: { count: 1 }, next: { count: 1 }, nudge: { count: 0 }, joined: { bodies: [600000 yes fine] } }
  - name: a signal goes on while another branch waits for its target
    mocks: { slow: { failNext: 100000, error: not_connected } }
    do:
      - send: { to: "direct:both", body: 0 }
      - advance: 5m
      - send: { to: "direct:signal", headers: { event: "no" }, body: full }
      - advance: 1s
      - { send: { to: "direct:status", body: both }, expect: { headers: { SagaStatus: compensated, SagaRejection: because full } } }
    expect: { mocks: { unslow: { count: 1 } } }
  - name: of two early events the first counts, and one that was rolled back does not
    do:
      - send: { to: "direct:rollback", headers: { event: "yes" } }
      - send: { to: "direct:signal", headers: { event: "no" }, body: early }
      - send: { to: "direct:signal", headers: { event: "yes" } }
      - { send: { to: "direct:both", body: 0 }, expect: { headers: { SagaStatus: compensated, SagaRejection: because early } } }
    expect: { mocks: { slow: { count: 0 } } }
  - name: reminders end with their count, a failed one harms nothing, and the timeout has its branch
    mocks: { nudge: { failNext: 1, error: rejected } }
    do:
      - send: { to: "direct:both", body: 0 }
      - advance: 599m
      - { send: { to: "direct:status", body: both }, expect: { headers: { SagaStatus: waiting, SagaStep: answer } } }
      - advance: 2m
      - { send: { to: "direct:signal", headers: { event: "yes" } }, expect: { headers: { SagaSignal: late, SagaStatus: completed } } }
    expect:
      mocks: { nudge: { count: 2 }, escalate: { count: 1 }, next: { count: 1 } }
  - name: the deadline of a wait comes from the message, and a join waits for all waits
    do:
      - send: { to: "direct:both", body: 0, headers: { until: 90m, votes: true } }
      - send: { to: "direct:signal", headers: { event: vote }, body: 1 }
      - advance: 5h
      - { send: { to: "direct:status", body: both }, expect: { headers: { SagaStatus: waiting, SagaStep: vote } } }
      - send: { to: "direct:signal", headers: { event: vote }, body: 2 }
    expect:
      mocks: { nudge: { count: 1 }, escalate: { count: 1 }, joined: { count: 1 } }
  - name: a deadline that cannot be read compensates before any call
    do:
      - { send: { to: "direct:both", body: 0, headers: { until: soon } }, expect: { headers: { SagaStatus: compensated } } }
    expect: { log: ["answer: the deadline cannot be read"], mocks: { slow: { count: 0 }, unslow: { count: 0 } } }
  - name: items of nested splits get their own signals, and a missing list after forwardOnly parks
    do:
      - send: { to: "direct:each", body: [[a, b], [c]] }
      - { send: { to: "direct:item", headers: { item: "x" } }, expect: { error: data } }
      - send: { to: "direct:item", headers: { item: "1,0" }, body: 3 }
      - send: { to: "direct:item", headers: { item: "0,1" }, body: 2 }
      - { send: { to: "direct:status", body: each }, expect: { headers: { SagaStep: "ok[0][0]" } } }
      - send: { to: "direct:item", headers: { item: "0,0" }, body: 1 }
      - { send: { to: "direct:status", body: each }, expect: { headers: { SagaStatus: completion_failed, SagaStep: split3 } } }
    expect: { mocks: { ship: { bodies: [[[a1, b2], [c3]]] } } }
  - name: the list is fixed when the split begins, and an inner saga of an item can fail the outer one
    do:
      - send: { to: "direct:outer", body: [a, b, bad, c] }
      - { send: { to: "direct:status", body: outer }, expect: { headers: { SagaStatus: compensated } } }
    expect: { mocks: { use: { bodies: [a, b] }, unitem: { bodies: [bad, b, a] }, key: { bodies: [null] } } }
  - name: a list above the limit starts no item
    do:
      - send: { to: "direct:many" }
    expect: { log: [the list has 10001 items], mocks: { use: { count: 0 } } }
  - name: a signal that is there wins against a deadline that has passed
    do:
      - send: { to: "direct:signal", headers: { event: "yes" }, body: early }
      - { send: { to: "direct:both", body: 0, headers: { until: "2001-01-01" } }, expect: { headers: { SagaStatus: completed } } }
    expect: { mocks: { escalate: { count: 0 }, joined: { bodies: [0 yes early] } } }
  - name: a transacted reminder that fails is rolled back, and each item has its completion
    do:
      - send: { to: "direct:confirmed", body: [a, b] }
      - advance: 25h
      - { send: { to: "direct:sent" }, expect: { body: 1 } }
    expect: { mocks: { confirm: { bodies: ["b:held b", "a:held a"] } } }
  - name: a block is known by its id
    do:
      - send: { to: "direct:confirmed", body: 7 }
    expect: { log: ["has failed at legs: the value to split is integer"] }
  - name: there is no status without a saga
    do:
      - { send: { to: "direct:status", body: both }, expect: { body: null, headers: { SagaStatus: unknown } } }
