# Scripts that need a child process: `tostream` in jq, collectgarbage() in Lua, a large document in XPath.
inline: |
  - from:
      uri: direct:nested
      steps:
        - setBody: { simple: "${forEach(${body},${jq([tostream][0][1] * 2)})} ${jq([tostream] | length)}" }
  - from:
      uri: direct:parts
      steps:
        - transacted:
            steps:
              - split:
                  jq: "tostream | select(length == 2) | .[1]"
                  parallelProcessing: true
                  aggregationStrategy: "#class:org.apache.camel.processor.aggregate.GroupedBodyAggregationStrategy"
                  steps:
                    - setBody: { lua: { expression: "collectgarbage() return 6 // body", suppressExceptions: true } }
                    - setBody: { simple: "<${body}>" }
  - from:
      uri: direct:large
      steps:
        - setBody: { lua: "'<a>' .. ('<i/>'):rep(7000) .. '<i n=\"7\">found</i></a>'" }
        - setBody: { xpath: "//i[@n = $n]/text()" }
  - from:
      uri: direct:timed
      steps:
        - circuitBreaker:
            resilience4jConfiguration: { timeoutEnabled: true, timeoutDuration: 1, throwExceptionWhenHalfOpenOrOpenState: true }
            steps:
              - setBody: { lua: "for i = 1, 1e6 do end return 'done'" }
tests:
  - name: one expression calls the child several times
    do:
      - send: { to: direct:nested, body: [1, 2, 2, 3] }
        expect: { body: "[2,4,4,6] 5" }
  - name: parallel parts in a transaction wait each for its own result
    do:
      - send: { to: direct:parts, body: [1, 2, 0, 3, 6, 2] }
        expect: { body: ["<6>", "<3>", "<>", "<2>", "<1>", "<3>"] }
  - name: the answers that a call brings along are those of its own message
    do:
      - send: { to: direct:large, headers: { n: 7 } }
        expect: { body: found }
      - send: { to: direct:large, headers: { n: 8 } }
        expect: { body: null }
  - name: a script takes no virtual time
    do:
      - send: { to: direct:timed }
        expect: { body: done }
