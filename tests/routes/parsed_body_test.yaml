inline: |
  - from:
      uri: direct:changing
      steps:
        - setHeader: { name: first, jsonpath: $.n }
        - setBody: { constant: '{"n":2}' }
        - setHeader: { name: second, jsonpath: $.n }
        - setHeader: { name: other, constant: '{"n":3}' }
        - setHeader: { name: third, jsonpath: { expression: $.n, source: "header:other" } }
        - setBody: { simple: "${header.first} ${header.second} ${header.third} ${body[n]}" }
  - from:
      uri: direct:parts
      steps:
        - split:
            jsonpath: { expression: "$.items[*]", writeAsString: true }
            steps:
              - setBody: { jsonpath: $.n }
              - to: mock:parts
        - setBody: { jsonpath: $.n }
tests:
  - name: each expression reads the body as it is now
    do:
      - send: { to: "direct:changing", body: '{"n":1}' }
        expect: { body: "1 2 3 2" }
  - name: a part does not read the document of its whole
    do:
      - send: { to: "direct:parts", body: '{"n":1,"items":[{"n":2},{"n":3}]}' }
        expect: { body: 1 }
    expect:
      mocks: { parts: { bodies: [2, 3] } }
