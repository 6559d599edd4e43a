inline: |
  - from: { uri: "direct:typed", steps: [transform: { simple: { expression: "${body}", resultType: java.lang.Integer } }] }
  - from: { uri: "direct:trimmed", steps: [transform: { simple: " ${body} " }] }
  - from: { uri: "direct:blanks", steps: [transform: { simple: { expression: " ${body} ", trim: false } }] }
  - from: { uri: "direct:lax", steps: [transform: { jsonpath: { expression: $.a.b, suppressExceptions: true } }, transform: { simple: "<${body}>" }] }
tests:
  - name: resultType converts the value or fails
    do:
      - { send: { to: direct:typed, body: "007" }, expect: { body: 7 } }
      - { send: { to: direct:typed, body: seven }, expect: { error: data } }
  - name: trim decides about blanks around the expression
    do:
      - { send: { to: direct:trimmed, body: a }, expect: { body: a } }
      - { send: { to: direct:blanks, body: a }, expect: { body: " a " } }
  - name: suppressExceptions makes a missing path null
    do: [{ send: { to: direct:lax, body: "{}" }, expect: { body: "<>" } }]
