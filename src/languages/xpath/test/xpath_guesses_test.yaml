failOnWarning: true
inline: |
  - from:
      uri: direct:split
      steps:
        - split: { xpath: /o/i, steps: [to: "mock:a"] }
  - from:
      uri: direct:value
      steps:
        - setBody: { xpath: { expression: "string(//i)", suppressExceptions: true } }
  - from:
      uri: direct:prefix
      steps:
        - setBody: { xpath: { expression: "string(//p:i | //i)", namespace: "p=urn:o" } }
  - from:
      uri: direct:local
      steps:
        - filter: { xpath: "//*[local-name()='i']", steps: [setBody: { constant: passed }] }
  - from:
      uri: direct:paid
      steps:
        - filter: { xpath: "/o/paid", steps: [setBody: { constant: passed }] }
  - from:
      uri: direct:exists
      steps:
        - filter: { xpath: "boolean(/o/paid)", steps: [setBody: { constant: passed }] }
  - from:
      uri: direct:unpaid
      steps:
        - filter: { xpath: "/o/paid[. = 'false']", steps: [setBody: { constant: passed }] }
  - from:
      uri: direct:large
      steps:
        - filter: { xpath: "/o/sum/text() > 1000", steps: [setBody: { constant: passed }] }
  - from:
      uri: direct:digits
      steps:
        - filter: { xpath: "translate(/o/sum, '$,', '') > 1000", steps: [setBody: { constant: passed }] }
  - from:
      uri: direct:total
      steps:
        - setBody: { xpath: "sum(//i/@n)" }
tests:
  - name: a name without the namespace of the document
    do:
      - send: { to: "direct:split", body: '<o xmlns="urn:o"><i>1</i></o>' }
        expect: { warning: E0812 }
      - send: { to: "direct:value", body: '<o xmlns="urn:o"><i>1</i></o>' }
        expect: { warning: E0812 }
      - send: { to: "direct:prefix", body: '<o xmlns="urn:o"><i>1</i></o>' }
        expect: { body: "1" }
      - send: { to: "direct:local", body: '<o xmlns="urn:o"><i>1</i></o>' }
        expect: { body: passed }
      - send: { to: "direct:split", body: '<o xmlns:p="urn:o"><p:x/></o>' }
        expect: { body: '<o xmlns:p="urn:o"><p:x/></o>' }
  - name: the text false as a condition
    do:
      - send: { to: "direct:paid", body: "<o><paid>false</paid></o>" }
        expect: { warning: E0804 }
      - send: { to: "direct:paid", body: "<o><paid>true</paid></o>" }
        expect: { body: passed }
      - send: { to: "direct:exists", body: "<o><paid>false</paid></o>" }
        expect: { body: passed }
      - send: { to: "direct:unpaid", body: "<o><paid>false</paid></o>" }
        expect: { body: passed }
  - name: a text that is no number
    do:
      - send: { to: "direct:large", body: "<o><sum>$5,000</sum></o>" }
        expect: { warning: E0803 }
      - send: { to: "direct:digits", body: "<o><sum>$5,000</sum></o>" }
        expect: { body: passed }
      - send: { to: "direct:large", body: "<o><sum> 5 </sum></o>" }
        expect: { body: "<o><sum> 5 </sum></o>" }
      - send: { to: "direct:large", body: "<o><sum/></o>" }
        expect: { body: "<o><sum/></o>" }
      - send: { to: "direct:total", body: '<o><i n="1,5"/></o>' }
        expect: { warning: E0803 }
