failOnWarning: true
inline: |
  - from:
      uri: direct:engine
      steps:
        - setBody: { jq: { expression: "try (.a > 1) catch 0", suppressExceptions: true } }
  - from:
      uri: direct:child
      steps:
        - setBody: { jq: { expression: "def r: r; try (.a > 1) catch 0", suppressExceptions: true } }
  - from:
      uri: direct:both
      steps:
        - setBody: { jq: { expression: ".a + .a | error", suppressExceptions: true } }
  - from:
      uri: direct:meant
      steps:
        - setBody: { jq: "def r: r; .a > 1", suppressWarnings: mixed-kinds }
tests:
  - name: neither try nor suppressExceptions hides a guess
    do:
      - { send: { to: "direct:engine", body: { a: "0" } }, expect: { error: data, message: E0803 } }
      - { send: { to: "direct:both", body: { a: "0.5" } }, expect: { warning: E0803 } }
  - name: the child fails each message with a guess, and no other
    do:
      - { send: { to: "direct:child", body: { a: "0" } }, expect: { error: data, message: E0803 } }
      - { send: { to: "direct:child", body: { a: 0 } }, expect: { body: false } }
      - { send: { to: "direct:child", body: { a: "0" } }, expect: { error: data, message: E0803 } }
  - name: a guess that is meant keeps its result
    do:
      - { send: { to: "direct:meant", body: { a: "0" } }, expect: { body: true } }
