inline: |
  - from:
      uri: direct:rejoin
      steps:
        - split:
            tokenize: ","
            steps:
              - transform: { simple: "${body}${header.CamelSplitIndex}" }
              - aggregate:
                  correlationExpression: { constant: all }
                  aggregationStrategy: String
                  completionSizeExpression: { header: CamelSplitSize }
                  steps: [to: "mock:out"]
  - from: { uri: "direct:both", steps: [setProperty: { name: x, constant: property }, transform: { simple: "[${header.x}]" }] }
  - from:
      uri: direct:gather
      steps:
        - multicast:
            aggregationStrategy: GroupedMessage
            steps: [setHeader: { name: h, constant: one }, setHeader: { name: h, constant: two }]
        - split: { simple: "${body}", steps: [transform: { simple: "${body} ${header.h}" }, to: "mock:out"] }
  - from:
      uri: direct:count
      steps:
        - aggregate:
            correlationExpression: { constant: all }
            aggregationStrategy: GroupedBody
            completionPredicate: { simple: "${body.size} >= 2" }
            steps: [to: "mock:out"]
  - from: { uri: "direct:bad", steps: [transform: { constant: half }, throwException: { message: broken }] }
  - from:
      uri: direct:list
      steps:
        - doTry:
            steps: [recipientList: { header: to, stopOnException: true }]
            doCatch: [{ exception: [java.lang.Exception], steps: [transform: { simple: "${body} ${exception.message}" }] }]
  - from: { uri: "direct:sort", steps: [sort: { header: l }] }
  - from: { uri: "direct:named", steps: [threads: { threadName: work }, transform: { simple: "${threadName}" }] }
  - from: { uri: "direct:hop", steps: [setHeader: { name: to, constant: "log:a?level=OFF,mock:out" }, to: "seda:hop"] }
  - from: { uri: "seda:hop", steps: [recipientList: { header: to }] }
tests:
  - name: recipients that the route wrote are trusted behind a queue, for that message only
    do:
      - send: { to: direct:hop, body: a }
      - send: { to: seda:hop, body: b, headers: { to: "log:a?level=OFF,mock:out" } }
        expect: { error: rejected }
    expect: { mocks: { out: { bodies: [a] } } }
  - name: the properties of a split can be read as headers
    do: [send: { to: direct:rejoin, body: "a,b,c" }, advance: 1s]
    expect: { mocks: { out: { bodies: [a0b1c2] } } }
  - name: a missing header does not read a route's property of its name
    do:
      - { send: { to: direct:both }, expect: { body: "[]" } }
      - { send: { to: direct:both, headers: { x: header } }, expect: { body: "[header]" } }
  - name: gathered messages split into messages
    do: [send: { to: direct:gather, body: a }]
    expect: { mocks: { out: { bodies: [a one, a two] } } }
  - name: the length of a text is not taken for the size of its group
    do: [{ send: { to: direct:count, body: abc }, expect: { error: config, message: first text } }]
    expect: { mocks: { out: { count: 0 } } }
  - name: a recipient list that stops at a failure keeps its message
    do: [{ send: { to: direct:list, body: a, headers: { to: "direct:bad" } }, expect: { body: a broken } }]
  - name: message data cannot configure a mock
    do: [send: { to: direct:list, body: a, headers: { to: "mock:out?retainFirst=0" } }]
    expect: { mocks: { out: { bodies: [a] } } }
  - name: sort changes the header that it reads, and no equal one
    do:
      - send: { to: direct:sort, headers: { l: [b, a], other: [b, a] } }
        expect: { body: [a, b], headers: { l: [a, b], other: [b, a] } }
  - name: threads gives its name
    do: [{ send: { to: direct:named }, expect: { body: work } }]
