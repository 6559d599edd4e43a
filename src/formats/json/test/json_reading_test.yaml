inline: |
  - from: { uri: "direct:format", steps: [unmarshal: { json: {} }] }
  - from: { uri: "direct:first", steps: [unmarshal: { json: { disableFeatures: FAIL_ON_TRAILING_TOKENS } }] }
  - from: { uri: "direct:small", steps: [unmarshal: { json: { maxResultSize: 200 } }] }
  - from: { uri: "direct:jsonpath", steps: [filter: { jsonpath: $.a, steps: [log: found] }] }
  - from: { uri: "direct:simple", steps: [setBody: { simple: "${body[a]}" }] }
  - from: { uri: "direct:length", steps: [setBody: { simple: "${body.length}" }] }
  - from: { uri: "direct:body-as", steps: [setBody: { simple: "${bodyAs(Map)}" }] }
  - from: { uri: "direct:convert", steps: [convertBodyTo: { type: Map }] }
  - from: { uri: "direct:whole", steps: [unmarshal: { json: {} }, convertBodyTo: { type: Long }] }
tests:
  - name: no reader drops a second value
    do:
      - send: { to: "direct:format", body: "{\"a\":1}\n{\"a\":2}" }
        expect: { error: data, message: "something follows the value at byte 8, in line 2" }
      - send: { to: "direct:jsonpath", body: "{\"a\":1}\n{\"a\":2}" }
        expect: { error: data, message: "something follows the value" }
      - send: { to: "direct:simple", body: "{\"a\":1}\n{\"a\":2}" }
        expect: { error: data, message: "something follows the value" }
      - send: { to: "direct:body-as", body: "{\"a\":1}\n{\"a\":2}" }
        expect: { error: data, message: "something follows the value" }
      - send: { to: "direct:convert", body: "{\"a\":1}\n{\"a\":2}" }
        expect: { error: data, message: "something follows the value" }
      - send: { to: "direct:length", body: "{\"a\":1}\n{\"a\":2}" }
        expect: { body: 15 }
  - name: a switch keeps only the first value
    do:
      - send: { to: "direct:first", body: "{\"a\":1}\n{\"a\":2}" }
        expect: { body: { a: 1 } }
  - name: repeated keys and white space are accepted
    do:
      - send: { to: "direct:format", body: "{\"a\":1,\"a\":2} \r\n\n" }
        expect: { body: { a: 2 } }
  - name: the result has a limit
    do:
      - send: { to: "direct:small", body: "[1]" }
        expect: { body: [1] }
      - send: { to: "direct:small", body: "[1,2,3,4,5,6]" }
        expect: { error: data, message: "needs more than 200 bytes" }
  - name: the whole part of a long decimal keeps its digits
    do:
      - send: { to: "direct:whole", body: "12345678901234567.5" }
        expect: { body: 12345678901234567 }
