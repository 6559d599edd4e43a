inline: |
  - from: { uri: direct:drop, steps: [to: "file:{{test.dir}}?fileName=${header.name}"] }
  - from:
      uri: file:{{test.dir}}/lines?initialDelay=0
      steps:
        - doTry:
            steps:
              - split:
                  tokenize: "\n"
                  streaming: true
                  steps:
                    - split: { simple: "${body}", delimiter: ";", steps: [convertBodyTo: int] }
            doCatch:
              - exception: [data]
                steps: [setBody: { simple: "${exception.message}" }, to: "mock:errors"]
  - from:
      uri: direct:lines
      steps:
        - split: { simple: "${body}", delimiter: "\n", steps: [to: "mock:parts"] }
  - from:
      uri: direct:thrown
      steps:
        - doTry:
            steps:
              - split: { simple: "${body}", steps: [throwException: { exceptionType: data, message: mine }] }
            doCatch:
              - exception: [data]
                steps: [setBody: { simple: "${exception.message}" }]
  - from:
      uri: direct:orders
      steps:
        - unmarshal: { jacksonXml: {} }
        - split:
            simple: "${body[order]}"
            steps:
              - split: { simple: "${body[name]}", steps: [to: "mock:parts"] }
  - from:
      uri: direct:tags
      steps:
        - unmarshal: { jacksonXml: {} }
        - split: { simple: "${body[tags]}", delimiter: ",", steps: [to: "mock:parts"] }
  - from: { uri: direct:xml, steps: [unmarshal: { jacksonXml: {} }] }
  - from:
      uri: direct:zip
      steps: [unmarshal: { base64: {} }, unmarshal: { zipFile: {} }, convertBodyTo: String]
tests:
  - name: a data error names the file and the part
    do:
      - send: { to: direct:drop, body: "1;2\r\n3;4;x\r\n", headers: { name: lines/a.txt } }
      - advance: 2s
    expect:
      mocks:
        errors: { bodies: ["'a.txt', part 2.3: a body of type text cannot become a 32-bit integer"] }
  - name: the text of a thrown error stays
    do:
      - send: { to: direct:thrown, body: "a,b" }
        expect: { body: mine }
  - name: lines keep no carriage return
    do:
      - send: { to: direct:lines, body: "a\r\nb\rc\r\n" }
    expect: { mocks: { parts: { bodies: [a, "b\rc"] } } }
  - name: one XML element is one part, like each of several
    do:
      - send: { to: direct:orders, body: "<o><order><id>1</id><name>Doe, Jane</name></order></o>" }
      - send: { to: direct:orders, body: "<o><order><name>A</name><name>B</name></order><order><name>C</name></order></o>" }
      - send: { to: direct:tags, body: "<o><tags>x,y</tags></o>" }
    expect: { mocks: { parts: { bodies: ["Doe, Jane", A, B, C, x, y] } } }
  - name: a DOCTYPE is skipped unless the content depends on it
    do:
      - send: { to: direct:xml, body: "<!DOCTYPE a SYSTEM 'a.dtd'><a><b>1 &amp; 2</b></a>" }
        expect: { body: { b: "1 & 2" } }
      - send: { to: direct:xml, body: "<!DOCTYPE a [<!-- c --><!ELEMENT a ANY><!ATTLIST a k (x|y) #IMPLIED>]><a k='x'/>" }
        expect: { body: { k: x } }
      - send: { to: direct:xml, body: "<!DOCTYPE a SYSTEM 'a.dtd'><a>&nbsp;</a>" }
        expect: { error: data, message: nbsp }
      - send: { to: direct:xml, body: "<!DOCTYPE a SYSTEM 'a.dtd'><a k='&nbsp;'/>" }
        expect: { error: data, message: nbsp }
      - send: { to: direct:xml, body: "<!DOCTYPE a [<!ENTITY % p 'x'>]><a/>" }
        expect: { error: data, message: declares an entity }
      - send: { to: direct:xml, body: "<!DOCTYPE a [<!ATTLIST a k CDATA 'x'>]><a/>" }
        expect: { error: data, message: the default of an attribute }
  - name: what macOS adds to an archive is no file
    do:
      - send: { to: direct:zip, body: "UEsDBBQAAAAAAAAAIQCDFtyMAQAAAAEAAAABAAAAYXhQSwMEFAAAAAAAAAAhAIMW3IwBAAAAAQAAAAwAAABfX01BQ09TWC8uX2F4UEsDBBQAAAAAAAAAIQCDFtyMAQAAAAEAAAAJAAAALkRTX1N0b3JleFBLAQIUAxQAAAAAAAAAIQCDFtyMAQAAAAEAAAABAAAAAAAAAAAAAACAAQAAAABhUEsBAhQDFAAAAAAAAAAhAIMW3IwBAAAAAQAAAAwAAAAAAAAAAAAAAIABIAAAAF9fTUFDT1NYLy5fYVBLAQIUAxQAAAAAAAAAIQCDFtyMAQAAAAEAAAAJAAAAAAAAAAAAAACAAUsAAAAuRFNfU3RvcmVQSwUGAAAAAAMAAwCgAAAAcwAAAAAA" }
        expect: { body: x, headers: { CamelFileName: a } }
