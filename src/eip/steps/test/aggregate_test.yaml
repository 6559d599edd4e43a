inline: |
  - beans:
      - { name: groups, type: org.apache.camel.processor.aggregate.DefaultAggregateController }
      - { name: memory, type: org.apache.camel.processor.aggregate.MemoryAggregationRepository }
      - { name: joined, type: org.apache.camel.processor.aggregate.StringAggregationStrategy, properties: { delimiter: "; " } }
  - from:
      uri: direct:show
      steps:
        - setBody: { simple: "${join('')} ${exchangeProperty.CamelAggregatedCompletedBy}" }
        - to: mock:out
  - from:
      uri: direct:size
      steps:
        - aggregate:
            correlationExpression: { header: k }
            aggregationStrategy: GroupedBody
            completionSize: 2
            aggregateController: groups
            aggregationRepository: memory
            steps: [to: "direct:show"]
  - from:
      uri: direct:timeout
      steps:
        - aggregate:
            correlationExpression: { header: k }
            aggregationStrategy: GroupedBody
            completionTimeout: 10s
            completionTimeoutExpression: { header: t }
            maxGroupAge: 25s
            steps: [to: "direct:show"]
  - from:
      uri: direct:interval
      steps:
        - aggregate:
            correlationExpression: { header: k }
            aggregationStrategy: GroupedBody
            completionInterval: 10s
            steps: [to: "direct:show"]
  - from:
      uri: direct:eager
      steps:
        - aggregate:
            correlationExpression: { header: k }
            aggregationStrategy: GroupedBody
            completionPredicate: { simple: "${body} == 'z'" }
            completionSizeExpression: { header: n }
            eagerCheckCompletion: true
            steps: [to: "direct:show"]
  - from:
      uri: direct:late
      steps:
        - aggregate:
            correlationExpression: { header: k }
            aggregationStrategy: GroupedBody
            completionPredicate: { simple: "${exchangeProperty.CamelGroupedExchange} contains 'z'" }
            completionSizeExpression: { header: n }
            steps: [to: "direct:show"]
  - from:
      uri: direct:new
      steps:
        - aggregate:
            correlationExpression: { header: k }
            aggregationStrategy: GroupedBody
            completionSize: 9
            completionOnNewCorrelationGroup: true
            ignoreInvalidCorrelationKeys: true
            steps: [to: "direct:show"]
  - from:
      uri: direct:closed
      steps:
        - aggregate:
            correlationExpression: { header: k }
            aggregationStrategy: GroupedBody
            completionSize: 2
            completionTimeout: 1s
            discardOnCompletionTimeout: true
            closeCorrelationKeyOnCompletion: 1
            steps: [to: "direct:show"]
  - from:
      uri: direct:limits
      steps:
        - aggregate:
            correlationExpression: { header: k }
            aggregationStrategy: GroupedBody
            completionTimeout: 1s
            maxGroups: 2
            maxGroupSize: 2
            maxPendingBytes: 10
            steps: [to: "direct:show"]
  - from:
      uri: direct:batch
      steps:
        - setProperty: { name: CamelBatchSize, constant: 3 }
        - aggregate:
            correlationExpression: { header: k }
            aggregationStrategy: GroupedBody
            completionFromBatchConsumer: true
            steps: [to: "direct:show"]
  - from:
      uri: direct:text
      steps:
        - aggregate:
            correlationExpression: { header: k }
            aggregationStrategy: joined
            completionSize: 2
            steps: [to: "mock:out"]
  - from:
      uri: direct:json
      steps:
        - aggregate:
            correlationExpression: { header: k }
            aggregationStrategy: JsonMerge
            completionSize: 2
            steps: [to: "mock:out"]
  - from:
      uri: direct:discard
      steps:
        - aggregate:
            correlationExpression: { header: k }
            aggregationStrategy: JsonMerge
            completionSize: 2
            discardOnAggregationFailure: true
            steps: [to: "mock:out"]
  - from:
      uri: direct:latest
      steps:
        - aggregate:
            correlationExpression: { header: k }
            aggregationStrategy: UseLatest
            completionSize: 2
            steps: [to: "mock:out"]
  - from:
      uri: direct:messages
      steps:
        - aggregate:
            correlationExpression: { header: k }
            aggregationStrategy: GroupedMessage
            completionSize: 2
            steps: [to: "mock:out"]
  - from:
      uri: direct:complete
      steps:
        - bean: { ref: groups, method: "forceCompletionOfGroup(${body})" }
  - from:
      uri: direct:drop
      steps:
        - bean: { ref: groups, method: forceDiscardingOfAllGroups }
  - from:
      uri: direct:unit
      steps:
        - transacted: { steps: [to: "direct:size", to: "mock:risky"] }
  - from:
      uri: direct:again
      steps:
        - aggregate: { correlationExpression: { constant: all }, aggregationStrategy: GroupedExchange, completionSize: 2 }
        - split: { simple: "${body}", steps: [setBody: { simple: "${body}${header.k}" }, to: "mock:out"] }
tests:
  - name: a split restores grouped messages
    do:
      - send: { to: direct:again, body: a, headers: { k: 1 } }
      - send: { to: direct:again, body: b, headers: { k: 2 } }
    expect: { mocks: { out: { bodies: [a1, b2] } } }
  - name: each key has its own group, and the sender keeps its message
    do:
      - send: { to: direct:size, body: a, headers: { k: 1 } }
      - send: { to: direct:size, body: b, headers: { k: 2 } }
      - send: { to: direct:size, body: c, headers: { k: "1" } }
        expect: { body: c }
      - advance: 1h
    expect: { mocks: { out: { bodies: [ac size] } } }
  - name: a null body counts but is not collected
    do:
      - send: { to: direct:size, body: null, headers: { k: 1 } }
      - send: { to: direct:size, body: a, headers: { k: 1 } }
      - advance: 1s
    expect: { mocks: { out: { bodies: [a size] } } }
  - name: a message without a key fails
    do:
      - send: { to: direct:size, body: a }
        expect: { error: data }
      - send: { to: direct:size, body: b, headers: { k: " " } }
        expect: { error: CamelExchangeException }
      - advance: 1s
    expect: { mocks: { out: { count: 0 } } }
  - name: each message restarts the timeout, up to the maximum age
    do:
      - send: { to: direct:timeout, body: a, headers: { k: 1 } }
      - advance: 9s
      - send: { to: direct:timeout, body: b, headers: { k: 1 } }
      - advance: 9s
      - send: { to: direct:timeout, body: c, headers: { k: 1 } }
      - advance: 9s
      - send: { to: direct:timeout, body: d, headers: { k: 1 } }
      - advance: 11s
    expect: { mocks: { out: { bodies: [abc age, d timeout] } } }
  - name: a message can shorten the timeout
    do:
      - send: { to: direct:timeout, body: a, headers: { k: 1 } }
      - send: { to: direct:timeout, body: b, headers: { k: 1, t: 100 } }
      - advance: 1s
      - send: { to: direct:timeout, body: c, headers: { k: 1, t: 9223372036854775807 } }
      - advance: 1s
    expect: { mocks: { out: { bodies: [ab timeout] } } }
  - name: an interval ends all groups and sends no empty one
    do:
      - send: { to: direct:interval, body: a, headers: { k: 2 } }
      - send: { to: direct:interval, body: b, headers: { k: 1 } }
      - advance: 35s
      - send: { to: direct:interval, body: c, headers: { k: 1 } }
      - advance: 6s
    expect: { mocks: { out: { bodies: [b interval, a interval, c interval] } } }
  - name: an eager check sees the arriving message, which stays out if the check fails
    do:
      - send: { to: direct:eager, body: a, headers: { k: 1 } }
      - send: { to: direct:eager, body: b, headers: { k: 1, n: x } }
        expect: { error: data }
      - send: { to: direct:eager, body: z, headers: { k: 1 } }
      - send: { to: direct:eager, body: c, headers: { k: 1, n: 9 } }
      - send: { to: direct:eager, body: d, headers: { k: 1, n: 2 } }
      - advance: 1s
    expect: { mocks: { out: { bodies: [az predicate, cd size] } } }
  - name: a late check sees the first message and what was collected
    do:
      - send: { to: direct:late, body: a, headers: { k: 1, n: 9 } }
      - send: { to: direct:late, body: b, headers: { k: 1, n: 2 } }
      - send: { to: direct:late, body: z, headers: { k: 1 } }
      - advance: 1s
    expect: { mocks: { out: { bodies: [abz predicate] } } }
  - name: a new key ends the open group, and an ignored one does not
    do:
      - send: { to: direct:new, body: a, headers: { k: 1 } }
      - send: { to: direct:new, body: x }
      - send: { to: direct:new, body: b, headers: { k: 1 } }
      - send: { to: direct:new, body: c, headers: { k: 2 } }
      - advance: 1s
    expect: { mocks: { out: { bodies: [ab force] } } }
  - name: a discarded group closes its key until another key replaces it
    do:
      - send: { to: direct:closed, body: a, headers: { k: 1 } }
      - advance: 2s
      - send: { to: direct:closed, body: b, headers: { k: 1 } }
        expect: { error: ClosedCorrelationKeyException }
      - send: { to: direct:closed, body: c, headers: { k: 2 } }
      - send: { to: direct:closed, body: d, headers: { k: 2 } }
      - send: { to: direct:closed, body: e, headers: { k: 1 } }
      - send: { to: direct:closed, body: f, headers: { k: 1 } }
      - advance: 1s
    expect: { mocks: { out: { bodies: [cd size, ef size] } } }
  - name: a message over a limit fails and changes no group
    do:
      - send: { to: direct:limits, body: a, headers: { k: 1 } }
      - send: { to: direct:limits, body: b, headers: { k: 1 } }
      - send: { to: direct:limits, body: x, headers: { k: 1 } }
        expect: { error: transient, message: maxGroupSize }
      - send: { to: direct:limits, body: c, headers: { k: 2 } }
      - send: { to: direct:limits, body: x, headers: { k: 3 } }
        expect: { error: transient, message: maxGroups }
      - send: { to: direct:limits, body: xxxxxxxx, headers: { k: 2 } }
        expect: { error: transient, message: maxPendingBytes }
      - advance: 2s
    expect: { mocks: { out: { bodies: [ab timeout, c timeout] } } }
  - name: the end of a batch ends all groups
    do:
      - send: { to: direct:batch, body: a, headers: { k: 2 } }
      - send: { to: direct:batch, body: b, headers: { k: 1 } }
      - send: { to: direct:batch, body: c, headers: { k: 2 } }
      - send: { to: direct:batch, body: d, headers: { k: 1 } }
      - advance: 1s
    expect: { mocks: { out: { bodies: [b consumer, ac consumer] } } }
  - name: headers complete all groups, without or with their message
    do:
      - send: { to: direct:size, body: a, headers: { k: 1 } }
      - send: { to: direct:size, body: x, headers: { CamelAggregationCompleteAllGroups: true } }
      - send: { to: direct:size, body: b, headers: { k: 1, CamelAggregationCompleteAllGroupsInclusive: true } }
      - advance: 1s
    expect: { mocks: { out: { bodies: [a force, b force] } } }
  - name: a controller completes and discards
    do:
      - send: { to: direct:size, body: a, headers: { k: 1 } }
      - send: { to: direct:size, body: b, headers: { k: 2 } }
      - { send: { to: direct:complete, body: 2 }, expect: { body: 1 } }
      - { send: { to: direct:drop }, expect: { body: 1 } }
      - send: { to: direct:size, body: c, headers: { k: 1 } }
      - advance: 1s
    expect: { mocks: { out: { bodies: [b force] } } }
  - name: a rolled-back message is in no group
    mocks: { risky: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:unit, body: a, headers: { k: 1 } }
        expect: { error: transient }
      - send: { to: direct:unit, body: b, headers: { k: 1 } }
      - send: { to: direct:unit, body: c, headers: { k: 1 } }
      - advance: 1s
    expect: { mocks: { out: { bodies: [bc size] } } }
  - name: texts are joined by the delimiter
    do:
      - send: { to: direct:text, body: a, headers: { k: 1 } }
      - send: { to: direct:text, body: 7, headers: { k: 1 } }
      - advance: 1s
    expect: { mocks: { out: { bodies: [a; 7] } } }
  - name: JSON is merged, and a broken document fails alone
    do:
      - send: { to: direct:json, body: { a: { x: 1 }, l: [1], v: 1 }, headers: { k: 1 } }
      - send: { to: direct:json, body: "{", headers: { k: 1 } }
        expect: { error: data }
      - send: { to: direct:json, body: [1], headers: { k: 1 } }
        expect: { error: data }
      - send: { to: direct:json, body: '{"a": {"z": 2}, "l": [2], "v": 2}', headers: { k: 1 } }
      - advance: 1s
    expect: { mocks: { out: { bodies: [{ a: { x: 1, z: 2 }, l: [1, 2], v: 2 }] } } }
  - name: a failed merge can discard the group
    do:
      - send: { to: direct:discard, body: [1], headers: { k: 1 } }
      - send: { to: direct:discard, body: "{", headers: { k: 1 } }
      - send: { to: direct:discard, body: [2], headers: { k: 1 } }
      - send: { to: direct:discard, body: [3], headers: { k: 1 } }
      - advance: 1s
    expect: { mocks: { out: { bodies: [[2, 3]] } } }
  - name: the latest message wins
    do:
      - send: { to: direct:latest, body: a, headers: { k: 1 } }
      - send: { to: direct:latest, body: b, headers: { k: 1 } }
      - advance: 1s
    expect: { mocks: { out: { bodies: [b] } } }
  - name: grouped messages have no credentials
    do:
      - send: { to: direct:messages, body: a, headers: { k: 1, Authorization: secret } }
      - send: { to: direct:messages, body: b, headers: { k: 1 } }
      - advance: 1s
    expect: { mocks: { out: { bodies: [[{ body: a, headers: { k: 1 } }, { body: b, headers: { k: 1 } }]] } } }
