inline: |
  - from:
      uri: direct:add
      steps:
        - doTry:
            steps: [setBody: { jq: ".order.amount + 1" }]
            doCatch: [{ exception: [data], steps: [setBody: { simple: "${exception.hint}" }] }]
  - from: { uri: "direct:line", steps: [setBody: { jq: "[$__loc__.line,\n$__loc__.line]" }] }
tests:
  - name: a program knows its own line numbers
    do: [{ send: { to: "direct:line", body: {} }, expect: { body: [1, 2] } }]
  - name: an error names the last field that was read
    do:
      - send: { to: "direct:add", body: { order: { amount: x } } }
        expect: { body: the last field that the program has read is .amount }
