inline: |
  - onException:
      exception: [transient]
      redeliveryPolicy: { maximumRedeliveries: 3, redeliveryDelay: 1m }
  - from: { uri: "direct:fast", steps: [{ setBody: { constant: '{"n": 1}' } }] }
  - from: { uri: "direct:slow", steps: [{ delay: { constant: 700 } }, { setBody: { constant: "007" } }] }
  - from: { uri: "direct:late", steps: [{ delay: { constant: 5000 } }, { to: "mock:late" }] }
  - from:
      uri: direct:bad
      steps:
        - throwException: { exceptionType: java.lang.IllegalStateException, message: broken }
  - from:
      uri: direct:named
      steps:
        - multicast:
            parallelProcessing: true
            timeout: 1s
            aggregationStrategy: MergeByName
            steps:
              - to: { id: a, uri: "direct:late" }
              - to: { id: b, uri: "direct:slow" }
              - to: { id: c, uri: "direct:bad" }
              - to: { id: d, uri: "direct:fast" }
        - to: mock:out
  - from:
      uri: direct:list
      steps:
        - recipientList: { simple: "${body}", parallelProcessing: true, timeout: 1s, aggregationStrategy: StringAggregationStrategy }
  - from:
      uri: direct:two
      steps:
        - recipientList: { simple: "${body}", parallelProcessing: true, timeout: 1s, maxDegreeOfParallelism: 2,
                           aggregationStrategy: StringAggregationStrategy }
  - from:
      uri: direct:strict
      steps:
        - recipientList: { simple: "${body}", parallelProcessing: true, timeout: 1s, failOnTimeout: true }
  - from:
      uri: direct:stop
      steps:
        - recipientList: { simple: "${body}", parallelProcessing: true, stopOnException: true }
  - from:
      uri: direct:paths
      steps:
        - recipientList: { simple: "${body}", ignoreInvalidEndpoints: true, aggregationStrategy: MergeByName }
  - from: { uri: "direct:plain", steps: [{ recipientList: { header: to, delimiter: ";" } }] }
  - from: { uri: "direct:open", steps: [{ recipientList: { header: to, allowedSchemes: direct } }] }
  - from:
      uri: direct:written
      steps:
        - setHeader: { name: to, constant: "mock:a; direct:slow?block=false" }
        - to: direct:plain
  - from:
      uri: direct:pattern
      steps:
        - recipientList: { simple: "file:{{test.dir}}/${header.to}?fileName=a,mock:a" }
tests:
  - name: failed and late branches are null and listed, and a late one goes no further
    do:
      - send: { to: direct:named }
        expect: { body: { a: null, b: "007", c: null, d: { n: 1 } } }
      - advance: 1m
    expect:
      log: [reached its timeout of 1s with 3 of 4 replies]
      mocks:
        late: { count: 0 }
        out:
          properties: { CamelMissingBranches: [a, c], CamelBranchErrors: { a: timeout, c: broken }, CamelTimedOut: true }
  - name: replies are merged in the order of the recipients
    do:
      - send: { to: direct:list, body: "direct:slow, direct:late, direct:slow, direct:fast" }
        expect: { body: '007007{"n": 1}' }
  - name: without recipients or replies the message stays
    do:
      - send: { to: direct:list, body: "" }
        expect: { body: "" }
      - send: { to: direct:list, body: direct:late }
        expect: { body: direct:late }
  - name: the degree limits the branches that run at once
    do:
      - send: { to: direct:two, body: [direct:slow, direct:slow, direct:slow] }
        expect: { body: "007007" }
  - name: the timeout can fail the step
    do:
      - send: { to: direct:strict, body: "direct:late,direct:fast" }
        expect: { error: timeout, message: 1 of 2 replies }
  - name: a failure lets the others finish
    do:
      - send: { to: direct:plain, headers: { to: "direct:bad;direct:late" } }
        expect: { error: IllegalStateException, message: broken }
    expect: { mocks: { late: { count: 1 } } }
  - name: stopOnException cancels the others
    do:
      - send: { to: direct:stop, body: "direct:slow,direct:bad,mock:a" }
        expect: { error: IllegalStateException, message: broken }
      - advance: 1m
    expect: { mocks: { a: { count: 0 } }, routes: { route2: { completed: 0, failed: 1 } } }
  - name: only the recipient that failed gets a redelivery
    mocks: { b: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:plain, headers: { to: "mock:a;mock:b" } }
    expect: { mocks: { a: { count: 1 }, b: { count: 1 } } }
  - name: a late branch gets no redelivery
    mocks: { b: { failNext: 1, error: transient } }
    do:
      - send: { to: direct:list, body: mock:b }
      - advance: 5m
    expect: { mocks: { b: { count: 0 } } }
  - name: recipients are named by their paths
    do:
      - send: { to: direct:paths, body: "direct:slow,nosuch:x,direct:bad" }
        expect: { body: { slow: "007", bad: null } }
      - send: { to: direct:paths, body: "mock:a,log:a" }
        expect: { error: config, message: two branches are called 'a' }
  - name: nothing is sent if data names an unknown or outside endpoint, or options
    do:
      - send: { to: direct:list, body: "mock:a,nosuch:x" }
        expect: { error: NoSuchEndpointException, message: no connector 'nosuch' }
      - send: { to: direct:list, body: "mock:a,sql:SELECT 1" }
        expect: { error: rejected }
      - send: { to: direct:plain, headers: { to: "mock:a; direct:slow?block=false" } }
        expect: { error: rejected }
    expect: { mocks: { a: { count: 0 } } }
  - name: a constant of the route and allowedSchemes permit more
    do:
      - send: { to: direct:written }
        expect: { body: "007" }
      - send: { to: direct:open, headers: { to: "direct:slow?block=false" } }
        expect: { body: "007" }
  - name: a value in a written URI adds no recipient and stays in its folder
    do:
      - send: { to: direct:pattern, body: x, headers: { to: "x,mock:a" } }
      - send: { to: direct:pattern, body: x, headers: { to: x/../y } }
        expect: { error: rejected }
    expect: { mocks: { a: { count: 1 } } }
