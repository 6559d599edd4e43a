inline: |
  - beans:
      - { name: db, type: drom.sqlite, properties: { file: "{{test.dir}}/db" } }
      - { name: inbox, type: drom.sqlIdempotentRepository }
      - { name: manager, type: org.springframework.jdbc.datasource.DataSourceTransactionManager, properties: { dataSource: "#db" } }
      - name: pairs
        type: org.apache.camel.processor.aggregate.jdbc.JdbcAggregationRepository
        constructors: { 0: "#manager", 1: AGG, 2: "#db" }
        properties: { recoveryInterval: 1h, maximumRedeliveries: 2, deadLetterUri: "mock:dead" }
      - { name: words, type: drom.sqlAggregationRepository }
  - from:
      uri: direct:pairs
      steps:
        - aggregate:
            correlationExpression: { header: k }
            aggregationStrategy: String
            aggregationRepository: pairs
            completionSize: 2
            steps:
              - setVariable: { name: text, simple: "${body}${header.CamelRedeliveryCounter}" }
              - setBody: { variable: text }
              - to: mock:risky
              - to: mock:out
  - from:
      uri: direct:words
      steps:
        - aggregate:
            correlationExpression: { header: k }
            aggregationStrategy: String
            aggregationRepository: words
            completionPredicate: { simple: "${exchangeProperty.CamelGroupedExchange} contains 'ab'" }
            closeCorrelationKeyOnCompletion: 1
            maxGroups: 2
            maxGroupSize: 4
            maxPendingBytes: 1KB
            steps: [to: "mock:words"]
  - from:
      uri: direct:large
      steps:
        - loop: { constant: 10, steps: [setBody: { simple: "${body}${body}" }] }
        - to: direct:words
  - from:
      uri: direct:once
      steps:
        - transacted: {}
        - idempotentConsumer:
            simple: "${body}"
            idempotentRepository: inbox
            steps: [to: "direct:pairs", to: "direct:words", to: "mock:inside"]
  - from:
      uri: direct:later
      steps:
        - transacted: {}
        - to: "seda:q?durable=true&delay=${header.in ?: 0}&key=${header.k ?: null}"
        - to: mock:inside
  - from: { uri: "direct:set", steps: [to: "seda:q?durable=true&delay=2d&timerKey=${header.k}"] }
  - from: { uri: "direct:cancel", steps: [to: "seda:q?durable=true&operation=cancel&timerKey=${header.k}"] }
  - from: { uri: "direct:named", steps: [recipientList: { header: to }] }
  - from:
      uri: seda:q?durable=true&recoveryInterval=1h&maximumRedeliveries=1
      steps: [to: "mock:risky", to: "mock:out"]
  - from:
      uri: seda:slow?durable=true&recoveryInterval=1h&concurrentConsumers=2
      steps:
        - to: mock:begun
        - filter: { simple: "${body} == 'daily'", steps: [setBody: { constant: next }, to: "seda:slow?durable=true&delay=1d&timerKey=t", setBody: { constant: daily }] }
        - delay: { simple: "${header.work}" }
        - to: mock:risky
        - to: mock:out
  - from: { uri: "direct:slow", steps: [to: "seda:slow?durable=true&timerKey=t"] }
  - from: { uri: "direct:keyed", steps: [to: "seda:slow?durable=true&key=${header.k}&delay=1m"] }
  - from: { uri: "direct:stop", steps: [transacted: {}, to: "seda:slow?durable=true&operation=cancel&timerKey=t", to: "mock:inside"] }
  - from: { uri: "direct:flood", steps: [loop: { constant: 5, steps: [to: "seda:feed?durable=true"] }] }
  - from: { uri: "seda:feed?durable=true&recoveryInterval=1m&maximumRedeliveries=1", steps: [to: "seda:narrow?size=1"] }
  - from: { uri: "seda:narrow", steps: [delay: { constant: 600000 }, to: "mock:out"] }
  - from:
      uri: seda:throws?durable=true&recoveryInterval=1m&maximumRedeliveries=1
      steps: [to: "mock:begun", throwException: { exceptionType: transient, message: no }]
tests:
  - name: a lone message for which the route throws a transient error is given up
    do:
      - send: { to: "seda:throws?durable=true", body: a }
      - advance: 1h
    expect: { mocks: { begun: { count: 2 } }, log: [is dead and stays stored] }
  - name: a timer that waits for its next attempt can be cancelled, and not by a rollback
    mocks: { risky: { failNext: 2, error: data }, inside: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:slow, body: a, headers: { work: 0 } }
      - advance: 1m
      - { send: { to: direct:stop }, expect: { error: transient } }
      - advance: 1h
      - { send: { to: direct:stop }, expect: { headers: { CamelTimerCancelled: true } } }
      - advance: 9h
    expect: { mocks: { begun: { bodies: [a, a] }, out: { count: 0 } } }
  - name: a timer that replaces a failed one has all its attempts
    mocks: { risky: { failNext: 2, error: data } }
    do:
      - send: { to: direct:set, body: old, headers: { k: 1 } }
      - advance: 2881m
      - send: { to: direct:set, body: new, headers: { k: 1 } }
      - advance: 3d
    expect: { mocks: { out: { bodies: [new] } } }
  - name: a cancel during an attempt is too late for it, and makes it the last
    mocks: { risky: { failNext: 1, error: data } }
    do:
      - send: { to: direct:slow, body: a, headers: { work: 600000 } }
      - advance: 1m
      - { send: { to: direct:stop }, expect: { headers: { CamelTimerCancelled: false } } }
      - advance: 9h
    expect: { mocks: { begun: { count: 1 } }, log: [was cancelled during its attempt] }
  - name: a timer that is replaced during a failing attempt is not repeated
    mocks: { risky: { failNext: 1, error: data } }
    do:
      - send: { to: direct:slow, body: old, headers: { work: 600000 } }
      - advance: 1m
      - send: { to: direct:slow, body: new, headers: { work: 1200000 } }
      - advance: 9h
    expect: { mocks: { begun: { bodies: [old, new] }, out: { bodies: [new] } } }
  - name: the success of a replaced timer does not delete its successor
    do:
      - send: { to: direct:slow, body: old, headers: { work: 600000 } }
      - advance: 1m
      - send: { to: "seda:slow?durable=true&delay=1d&timerKey=t", body: new, headers: { work: 0 } }
      - advance: 2d
    expect: { mocks: { out: { bodies: [old, new] } } }
  - name: a timer that sets its own successor and then fails is repeated
    mocks: { risky: { failNext: 1, error: data } }
    do:
      - send: { to: direct:slow, body: daily, headers: { work: 0 } }
      - advance: 2d
    expect: { mocks: { out: { bodies: [daily, next] } } }
  - name: a key that hangs occupies one consumer only
    do:
      - send: { to: direct:keyed, body: hangs, headers: { k: 1, work: 7200000 } }
      - send: { to: direct:keyed, body: behind, headers: { k: 1, work: 0 } }
      - advance: 2m
      - send: { to: direct:keyed, body: other, headers: { k: 2, work: 0 } }
      - advance: 9h
    expect: { mocks: { out: { bodies: [other, hangs, behind] } } }
  - name: a full queue in memory costs no message
    do:
      - send: { to: direct:flood, body: a }
      - advance: 2h
    expect: { mocks: { out: { count: 5 } } }
  - name: a failed group comes again, and only its own key waits
    mocks: { risky: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:pairs, body: a, headers: { k: 1 } }
      - send: { to: direct:pairs, body: b, headers: { k: 1 } }
      - send: { to: direct:pairs, body: c, headers: { k: 1 } }
      - send: { to: direct:pairs, body: d, headers: { k: 1 } }
      - send: { to: direct:pairs, body: e, headers: { k: 2 } }
      - send: { to: direct:pairs, body: f, headers: { k: 2 } }
      - advance: 9h
    expect: { mocks: { out: { bodies: [ef, ab1, cd] }, dead: { count: 0 } } }
  - name: after the last redelivery a group stays until the dead letter endpoint has it
    mocks: { risky: { failNext: 3, error: data }, dead: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:pairs, body: a, headers: { k: 1 } }
      - send: { to: direct:pairs, body: b, headers: { k: 1 } }
      - advance: 9h
    expect: { mocks: { out: { count: 0 }, dead: { bodies: [ab] } }, log: ["comes again in 1h: deadLetterUri"] }
  - name: a dead group says why and where it is from
    mocks: { risky: { failNext: 3, error: data } }
    do:
      - send: { to: direct:pairs, body: a, headers: { k: 1 } }
      - send: { to: direct:pairs, body: b, headers: { k: 1 } }
      - advance: 9h
    expect: { mocks: { dead: { bodies: [ab], headers: { deadLetterKind: data, deadLetterOrigin: "direct:pairs" } } } }
  - name: an outage of the target makes no group dead
    mocks: { risky: { failNext: 5, error: not_connected } }
    do:
      - send: { to: direct:pairs, body: a, headers: { k: 1 } }
      - send: { to: direct:pairs, body: b, headers: { k: 1 } }
      - advance: 9h
    expect: { mocks: { out: { bodies: [ab5] }, dead: { count: 0 } } }
  - name: with an inbox a message is once in each aggregator, after a rollback and a duplicate
    mocks: { inside: { failNext: 1, error: transient } }
    do:
      - { send: { to: direct:once, body: a, headers: { k: 1 } }, expect: { error: transient } }
      - send: { to: direct:once, body: a, headers: { k: 1 } }
      - send: { to: direct:once, body: a, headers: { k: 1 } }
      - send: { to: direct:once, body: b, headers: { k: 1 } }
      - send: { to: direct:once, body: b, headers: { k: 1 } }
      - advance: 1h
    expect: { mocks: { out: { bodies: [ab] }, words: { bodies: [ab] } } }
  - name: the predicate does not see a message that was rolled back
    mocks: { inside: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:words, body: x, headers: { k: 1 } }
      - { send: { to: direct:once, body: a, headers: { k: 1 } }, expect: { error: transient } }
      - send: { to: direct:words, body: b, headers: { k: 1 } }
      - send: { to: direct:words, body: ab, headers: { k: 1 } }
      - advance: 1h
    expect: { mocks: { words: { bodies: [xbab] } } }
  - name: a key stays closed for thirty days
    do:
      - send: { to: direct:words, body: ab1, headers: { k: 1 } }
      - advance: 29d
      - { send: { to: direct:words, body: ab2, headers: { k: 1 } }, expect: { error: ClosedCorrelationKeyException } }
      - advance: 2d
      - send: { to: direct:words, body: ab3, headers: { k: 1 } }
      - advance: 1h
    expect: { mocks: { words: { bodies: [ab1, ab3] } } }
  - name: a message over a limit fails
    do:
      - advance: 1h
      - { send: { to: direct:large, body: x, headers: { k: 1 } }, expect: { error: transient, message: maxPendingBytes } }
      - send: { to: direct:words, body: x, headers: { k: 1 } }
      - send: { to: direct:words, body: x, headers: { k: 1 } }
      - send: { to: direct:words, body: x, headers: { k: 1 } }
      - send: { to: direct:words, body: x, headers: { k: 1 } }
      - { send: { to: direct:words, body: x, headers: { k: 1 } }, expect: { error: transient, message: maxGroupSize } }
      - send: { to: direct:words, body: x, headers: { k: 2 } }
      - { send: { to: direct:words, body: x, headers: { k: 3 } }, expect: { error: transient, message: maxGroups } }
  - name: messages come when they are due, and not after a rollback
    mocks: { inside: { failNext: 1, error: transient } }
    do:
      - { send: { to: direct:later, body: undone }, expect: { error: transient } }
      - send: { to: direct:later, body: far, headers: { in: "9999-01-01T00:00:00Z" } }
      - send: { to: direct:later, body: month, headers: { in: 60d } }
      - send: { to: direct:later, body: week, headers: { in: 7d } }
      - send: { to: direct:later, body: hour, headers: { in: 1h } }
      - send: { to: direct:later, body: past, headers: { in: "1999-01-01T00:00:00Z" } }
      - { send: { to: direct:later, body: x, headers: { in: soon } }, expect: { error: data, message: delay } }
      - advance: 59d
    expect: { mocks: { out: { bodies: [past, hour, week] } } }
  - name: a timer is replaced and cancelled by its key until it has fired
    do:
      - send: { to: direct:set, body: old, headers: { k: 1 } }
      - send: { to: direct:set, body: kept, headers: { k: 2 } }
      - send: { to: direct:set, body: cancelled, headers: { k: 3 } }
      - advance: 1d
      - send: { to: direct:set, body: new, headers: { k: 1 } }
      - { send: { to: direct:cancel, headers: { k: 3 } }, expect: { headers: { CamelTimerCancelled: true } } }
      - advance: 3d
      - { send: { to: direct:cancel, headers: { k: 1 } }, expect: { headers: { CamelTimerCancelled: false } } }
      - { send: { to: direct:set }, expect: { error: data, message: "key is missing" } }
    expect: { mocks: { out: { bodies: [kept, new] } } }
  - name: a failed message holds its key back until it is dead
    mocks: { risky: { failNext: 2, error: data } }
    do:
      - send: { to: direct:later, body: a, headers: { k: 1 } }
      - send: { to: direct:later, body: b, headers: { k: 1 } }
      - advance: 9h
    expect: { mocks: { out: { bodies: [b] } }, log: [is dead and stays stored] }
  - name: a target that a message names is the durable queue
    do:
      - send: { to: direct:named, body: a, headers: { to: "seda:q" } }
      - advance: 1h
    expect: { mocks: { out: { bodies: [a] } } }
