inline: |
  - from:
      uri: direct:part
      steps:
        - filter:
            simple: "${body} == 'x' || ${header.seen} != null"
            steps:
              - throwException: { exceptionType: java.lang.IllegalStateException, message: bad }
        - setHeader: { name: seen, constant: by an earlier part }
        - to: mock:part
  - from:
      uri: direct:groups
      steps:
        - split: { simple: "${body}", group: 2, steps: [{ to: "direct:part" }] }
  - from:
      uri: direct:single
      steps:
        - split: { simple: "${body}", delimiter: single, steps: [{ to: "direct:part" }] }
  - from:
      uri: direct:share
      steps:
        - split: { simple: "${body}", errorThreshold: 0.5, steps: [{ to: "direct:part" }] }
  - from:
      uri: direct:count
      steps:
        - split: { simple: "${body}", maxFailedRecords: 2, steps: [{ to: "direct:part" }] }
        - setBody: { exchangeProperty: CamelSplitResult }
  - from:
      uri: direct:nested
      steps:
        - split:
            tokenize: '\r\n?|\n'
            parallelProcessing: true
            maxDegreeOfParallelism: 2
            timeout: 1s
            steps:
              - split:
                  simple: ${body}
                  parallelProcessing: true
                  maxDegreeOfParallelism: 2
                  steps: [{ delay: { simple: "${body}" } }, { to: "mock:part" }]
tests:
  - name: groups are lists, and the last can be shorter
    do:
      - send: { to: direct:groups, body: "a,b,c" }
      - send: { to: direct:groups, body: "" }
    expect: { mocks: { part: { bodies: [[a, b], [c]], properties: { CamelSplitSize: 2 } } } }
  - name: the delimiter single leaves a list whole
    do:
      - send: { to: direct:single, body: [a, b] }
    expect: { mocks: { part: { bodies: [[a, b]] } } }
  - name: failures are counted until they reach their limit
    do:
      - send: { to: direct:count, body: "a,x,b" }
        expect:
          body: { totalItems: 3, processedItems: 3, successCount: 2, failureCount: 1, aborted: false, failures: [{ index: 1, message: bad }] }
      - send: { to: direct:count, body: "x,c,x,d" }
        expect: { error: IllegalStateException }
    expect: { mocks: { part: { bodies: [a, b, c] } } }
  - name: the threshold is a share of the parts so far
    do:
      - send: { to: direct:share, body: "a,b,x,c" }
      - send: { to: direct:share, body: "d,x,e,f" }
        expect: { error: IllegalStateException }
    expect: { mocks: { part: { bodies: [a, b, c, d] } } }
  - name: a timeout ends the parts of an inner split too, and keeps the message
    do:
      - send: { to: direct:nested, body: "10,20\r5000,6000,1\r\n30" }
        expect: { body: "10,20\r5000,6000,1\r\n30" }
      - advance: 1m
    expect: { mocks: { part: { bodies: ["10", "20", "30"] } } }
