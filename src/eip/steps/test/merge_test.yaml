inline: |
  - beans:
      - { name: db, type: drom.sqlite, properties: { file: "{{test.dir}}/db" } }
      - { name: totals, type: drom.sqlAggregationRepository }
  - onException: { exception: [java.io.IOException], handled: true, steps: [to: "mock:dead"] }
  - from: { uri: "direct:dear", steps: [setBody: { constant: '{"shop": "dear", "eur": 9.5}' }, setProperty: { name: q.dear, constant: x }] }
  - from:
      uri: direct:cheap
      steps:
        - delay: { constant: 100 }
        - setBody: { constant: '{"shop": "cheap", "eur": 2.25}' }
        - setProperty: { name: q.cheap, constant: y }
        - setProperty: { name: scratch, constant: z }
        - setHeader: { name: seller, constant: cheap }
  - from: { uri: "direct:late", steps: [delay: { constant: 5000 }, setBody: { constant: '{"eur": 0}' }] }
  - from: { uri: "direct:down", steps: [throwException: { exceptionType: java.lang.IllegalStateException, message: closed }] }
  - from: { uri: "direct:handled", steps: [throwException: { exceptionType: java.io.IOException, message: lost }] }
  - from: { uri: "direct:stops", steps: [setBody: { constant: '{"eur": 5}' }, stop: {}] }
  - from:
      uri: direct:best
      steps:
        - recipientList:
            header: to
            parallelProcessing: true
            timeout: 1s
            merge: { jq: "[.old // empty, .new] | min_by(.eur)" }
        - to: mock:out
  - from:
      uri: direct:lenient
      steps:
        - recipientList:
            header: to
            merge: { jq: .old + .new.eur, initial: 0, skipFailed: true }
        - to: mock:out
  - from:
      uri: direct:prefix
      steps:
        - multicast:
            merge:
              properties: { jq: '.newProperties | with_entries(select(.key | startswith("q.")))' }
              headers: { lua: "{sellers = (body.oldHeaders.sellers or '') .. (headers.seller or '-')}" }
            steps: [to: "direct:dear", to: "direct:cheap"]
        - validate: { simple: "${exchangeProperty.scratch} == null" }
        - to: mock:out
  - from:
      uri: direct:sum
      steps:
        - transacted: {}
        - split:
            simple: "${body}"
            merge: { simple: "${sum(${body.old},${body.new.n})}", initial: 0 }
            steps: [to: "mock:part"]
  - from:
      uri: direct:tolerant
      steps:
        - split:
            simple: "${body}"
            maxFailedRecords: 5
            merge: { lua: (body.old or 0) + body.new }
            steps: [validate: { simple: "${body} < 100" }]
  - from: { uri: "direct:typo", steps: [split: { simple: "${body}", merge: { jq: .old.n + .neu.n }, steps: [log: x] }] }
  - from: { uri: "direct:enrich", steps: [enrich: { constant: "direct:dear", merge: { jq: ".old + {eur: .new.eur}" } }] }
  - from:
      uri: direct:poll
      steps:
        - to: { uri: "seda:price", pattern: InOnly }
        - setBody: { constant: '{"id": 7}' }
        - pollEnrich: { constant: "seda:price", timeout: 1000, merge: { jq: ".old + {eur: .new.eur}" } }
  - from:
      uri: direct:memory
      steps:
        - aggregate:
            correlationExpression: { header: k }
            merge: { jq: .old + .new.n }
            completionPredicate: { simple: "${body} >= 10" }
            steps: [to: "mock:out"]
  - from:
      uri: direct:stored
      steps:
        - transacted: {}
        - aggregate:
            correlationExpression: { header: k }
            aggregationRepository: totals
            merge: { jq: .old + .new.n }
            completionPredicate: { simple: "${body} >= 10" }
            steps: [to: "mock:out"]
        - validate: { simple: "${header.undo} == null" }
  - from:
      uri: direct:written
      steps:
        - recipientList:
            simple: "first=direct:dear?block=false, second = direct:${header.shop}, direct:stops"
            aggregationStrategy: MergeByName
  - from: { uri: "direct:fixed", steps: [recipientList: { constant: "a=direct:dear?block=false,b=direct:dear", aggregationStrategy: MergeByName }] }
  - from: { uri: "direct:data", steps: [recipientList: { header: to, aggregationStrategy: MergeByName }] }
  - from: { uri: "direct:set", steps: [setHeader: { name: to, constant: "a=direct:stops?block=false" }, to: "direct:data"] }
tests:
  - name: the best price is found among the replies that came in time
    do:
      - send: { to: direct:best, headers: { to: "direct:dear,direct:late,direct:cheap" } }
        expect: { body: { shop: cheap, eur: 2.25 } }
  - name: a failed branch fails the step, in any position
    do:
      - send: { to: direct:best, headers: { to: "direct:down,direct:cheap" } }
        expect: { error: IllegalStateException, message: closed }
      - send: { to: direct:best, headers: { to: "direct:cheap,direct:down,direct:dear" } }
        expect: { error: IllegalStateException, message: closed }
  - name: the request of a handled branch is not taken for a reply
    do:
      - send: { to: direct:best, body: { eur: 0 }, headers: { to: "direct:handled,direct:dear" } }
    expect:
      mocks:
        dead: { count: 1 }
        out: { bodies: [{ shop: dear, eur: 9.5 }], properties: { CamelBranchErrors: { "0": lost } } }
  - name: a first branch that stops does not end the whole
    do:
      - send: { to: direct:best, headers: { to: "direct:stops,direct:dear" } }
    expect: { mocks: { out: { bodies: [{ eur: 5 }] } } }
  - name: skipFailed leaves a branch out and tells why
    do:
      - send: { to: direct:lenient, headers: { to: "direct:dear,direct:down,direct:cheap" } }
    expect: { mocks: { out: { bodies: [11.75], properties: { CamelBranchErrors: { "1": closed } } } } }
  - name: without any reply the result is the initial value, not the request
    do:
      - send: { to: direct:lenient, body: request, headers: { to: "direct:down" } }
        expect: { body: 0 }
      - send: { to: direct:sum, body: [] }
        expect: { body: 0 }
  - name: properties are taken by prefix, and headers are computed
    do:
      - send: { to: direct:prefix }
    expect:
      mocks: { out: { properties: { q.dear: x, q.cheap: y }, headers: { sellers: -cheap } } }
  - name: the parts of a split are added up
    do:
      - send: { to: direct:sum, body: [{ n: 1 }, { n: 20 }, { n: 300 }] }
        expect: { body: 321 }
      - send: { to: direct:sum, body: [{ n: 1 }, { n: x }, { n: 300 }] }
        expect: { error: data, message: "the body of `merge`" }
  - name: a tolerated failure is not added
    do:
      - send: { to: direct:tolerant, body: [500, 1, 700, 2] }
        expect: { body: 3 }
  - name: an expression that finds nothing is an error
    do:
      - send: { to: direct:typo, body: [{ n: 1 }] }
        expect: { error: data, message: is null }
  - name: enrich merges the message with the reply
    do:
      - send: { to: direct:enrich, body: '{"id": 7}' }
        expect: { body: { id: 7, eur: 9.5 } }
  - name: pollEnrich merges the message with the polled one
    do:
      - send: { to: direct:poll, body: '{"id": 1, "eur": 3}' }
        expect: { body: { id: 7, eur: 3 } }
  - name: a message that cannot be merged fails alone
    do:
      - send: { to: direct:memory, body: { n: 4 }, headers: { k: a } }
      - send: { to: direct:memory, body: { n: 9 }, headers: { k: b } }
      - send: { to: direct:memory, body: { n: x }, headers: { k: a } }
        expect: { error: data }
      - send: { to: direct:memory, body: '{"n": 7}', headers: { k: a } }
    expect: { mocks: { out: { bodies: [11] } } }
  - name: a stored group has neither a failed message nor one that was rolled back
    do:
      - send: { to: direct:stored, body: { n: 4 }, headers: { k: a } }
      - send: { to: direct:stored, body: { n: x }, headers: { k: a } }
        expect: { error: data }
      - send: { to: direct:stored, body: { n: 1 }, headers: { k: a, undo: yes } }
        expect: { error: data }
      - send: { to: direct:stored, body: '{"n": 7}', headers: { k: a } }
    expect: { mocks: { out: { bodies: [11] } } }
  - name: recipients have the names that the route gives them
    do:
      - send: { to: direct:written, headers: { shop: stops } }
        expect: { body: { first: { shop: dear, eur: 9.5 }, second: { eur: 5 }, stops: { eur: 5 } } }
      - send: { to: direct:fixed }
        expect: { body: { a: { shop: dear, eur: 9.5 }, b: { shop: dear, eur: 9.5 } } }
      - send: { to: direct:set }
        expect: { body: { a: { eur: 5 } } }
  - name: data can name recipients, under the rules for any computed recipient
    do:
      - send: { to: direct:data, headers: { to: "a=direct:stops,b=direct:down" } }
        expect: { body: { a: { eur: 5 }, b: null } }
      - send: { to: direct:data, headers: { to: { a: "direct:stops", b: null } } }
        expect: { body: { a: { eur: 5 } } }
      - send: { to: direct:data, headers: { to: "a=direct:stops?block=false" } }
        expect: { error: rejected }
      - send: { to: direct:data, headers: { to: "a=direct:stops,a=direct:dear" } }
        expect: { error: config, message: "two branches are called 'a'" }
