inline: |
  - from:
      uri: direct:xsd
      steps:
        - to: validator:schemas/order.xsd
  - from:
      uri: direct:header
      steps:
        - to: validator:classpath:schemas/order.xsd?headerName=h&failOnNullHeader=false
  - from:
      uri: direct:json
      steps:
        - to: json-validator:schemas/order.json?failOnNullBody=false
tests:
  - name: XML is checked against a schema with an include
    do:
      - send: { to: direct:xsd, body: "<order><count>1</count></order>" }
        expect: { body: "<order><count>1</count></order>" }
      - send: { to: direct:xsd, body: "<order>\n<count>x</count></order>" }
        expect: { error: "org.apache.camel.ValidationException", message: "line 2: Element 'count'" }
      - send: { to: direct:xsd, body: "<other/>" }
        expect: { error: "data", message: "other" }
      - send: { to: direct:xsd, body: "<order" }
        expect: { error: "SchemaValidationException", message: "invalid XML" }
      - send: { to: direct:xsd, body: null }
        expect: { error: "NoXmlBodyValidationException", message: "no body" }
  - name: a header can be checked instead
    do:
      - send: { to: direct:header, body: "x" }
        expect: { body: "x" }
      - send: { to: direct:header, body: "<order><count>1</count></order>", headers: {"h": "<order/>"} }
        expect: { error: "data", message: "Missing child" }
  - name: JSON is checked against a schema with a reference to a file
    do:
      - send: { to: direct:json, body: "{\"id\":1,\"price\":19.99}" }
        expect: { body: "{\"id\":1,\"price\":19.99}" }
      - send: { to: direct:json, body: {"price": 0.001} }
        expect: { error: "JsonValidationException", message: "$: required property 'id' not found; $.price: must be a multiple of 0.01" }
      - send: { to: direct:json, body: "{\"id\":\"x\"}" }
        expect: { error: "ValidationException", message: "$.id: string found, integer expected" }
      - send: { to: direct:json, body: "{\"id\":\"x\",\"id\":1}" }
        expect: { error: "data", message: "twice" }
      - send: { to: direct:json, body: "" }
        expect: { error: "data", message: "not valid JSON" }
      - send: { to: direct:json, body: null }
        expect: { body: null }
