failOnWarning: true
inline: |
  - from: { uri: "direct:condition", steps: [validate: { lua: "body.n" }] }
  - from: { uri: "direct:forgotten", steps: [setBody: { lua: "body.n = 2" }] }
  - from: { uri: "direct:dropped", steps: [script: { lua: "return {n = 2}" }] }
  - from: { uri: "direct:asserted", steps: [script: { lua: "assert(body.n)" }, script: { lua: "body.n = 1 return body" }] }
  - from: { uri: "direct:field", steps: [setBody: { lua: "body.n" }] }
  - from: { uri: "direct:either", steps: [setBody: { lua: "body.n or body[1].n" }] }
  - from: { uri: "direct:date", steps: [setBody: { lua: "select(2, pcall(os.date, '%F', body))" }] }
  - from: { uri: "direct:child", steps: [setBody: { lua: "collectgarbage() return select(2, pcall(os.date, '%F', body))" }] }
tests:
  - name: zero as a condition is reported
    do:
      - send: { to: "direct:condition", body: {"n": 0} }
        expect: { warning: E0804 }
      - send: { to: "direct:condition", body: {"n": 1} }
        expect: { body: { n: 1 } }
  - name: a missing or dropped result is reported
    do:
      - send: { to: "direct:forgotten", body: {"n": 1} }
        expect: { warning: E0821 }
      - send: { to: "direct:dropped", body: {"n": 1} }
        expect: { warning: E0821 }
      - send: { to: "direct:asserted", body: {"n": 1} }
        expect: { body: { n: 1 } }
  - name: a field of a list is reported
    do:
      - send: { to: "direct:field", body: [{"n": 1}] }
        expect: { error: data, message: E0802 }
      - send: { to: "direct:field", body: {"n": 1} }
        expect: { body: 1 }
      - send: { to: "direct:either", body: [{"n": 1}] }
        expect: { body: 1 }
  - name: milliseconds in os.date are reported, also inside pcall
    do:
      - send: { to: "direct:date", body: 1796040000000 }
        expect: { warning: E0805 }
      - send: { to: "direct:date", body: 1796040000 }
        expect: { body: "2026-11-30" }
      - send: { to: "direct:child", body: 1796040000000 }
        expect: { warning: E0805 }
      - send: { to: "direct:child", body: 1796040000 }
        expect: { body: "2026-11-30" }
