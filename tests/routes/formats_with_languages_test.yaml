inline: |
  - beans:
      - { name: db, type: drom.sqlite, properties: { file: "{{test.dir}}/t.db" } }
      - { name: bars, type: org.apache.camel.dataformat.csv.CsvDataFormat, properties: { delimiter: "|" } }
  - dataFormats:
      - csv: { id: partner, delimiter: "{{delimiter:;}}" }
      - base64: { id: line, lineLength: 0 }
  - from: { uri: direct:named, steps: [unmarshal: { custom: { ref: partner } }, marshal: { custom: bars }] }
  - from: { uri: direct:endpoint, steps: [to: "dataformat:line:marshal"] }
  - from: { uri: direct:pretty, steps: [setBody: { simple: "${prettyBody}" }] }
  - from: { uri: direct:sql, steps: [to: "sql:SELECT :#${xpath(/a/@id)} AS id, :#${jq(header:doc, .n + 1)} AS n"] }
  - from:
      uri: direct:lines
      steps:
        - setBody:
            tokenize: '

              '
  - from: { uri: direct:drop, steps: [to: "file:{{test.dir}}/in?fileName=a.csv"] }
  - route:
      id: import
      from:
        uri: direct:import
        steps:
          - to: "file:{{test.dir}}/in?operation=read&fileName=a.csv"
          - unmarshal: { csv: { useMaps: true, lazyLoad: true } }
          - split: { simple: "${body}", streaming: true, steps: [to: "mock:rows"] }
  - from:
      uri: direct:slip
      steps:
        - routingSlip: { constant: "kamelet:set-body-action?value=x, direct:endpoint, kamelet:insert-header-action?name=h&value=v" }
tests:
  - name: a written list of endpoints can name kamelets
    do:
      - send: { to: direct:slip }
        expect: { body: eA==, headers: { h: v } }
  - name: a named format keeps its options
    do:
      - send: { to: direct:named, body: "a;b,c" }
        expect: { body: "a|b,c\r\n" }
      - send: { to: direct:endpoint, body: x }
        expect: { body: eA== }
  - name: pretty indents XML and drops nothing
    do:
      - send: { to: direct:pretty, body: "<a x='>'> <b/><!-- <c> -->1 &amp; 2</a>" }
        expect: { body: "<a x='>'>\n  <b>\n  </b>\n  <!-- <c> -->\n  1 &amp; 2\n</a>" }
      - send: { to: direct:pretty, body: "<a><b></a>" }
        expect: { body: "<a><b></a>" }
  - name: SQL parameters use other languages
    do:
      - send: { to: direct:sql, body: "<a id='x'/>", headers: { doc: '{"n":1}' } }
        expect: { body: [{ id: x, n: 2 }] }
  - name: an empty line in quotes is a line end
    do:
      - send: { to: direct:lines, body: "a b\nc" }
        expect: { body: [a b, c] }
  - name: rows above the header are not delivered as data
    do:
      - send: { to: direct:drop, body: "Account,4711\nPeriod,May\n\nday,amount,text\n1,2,tea\n" }
      - send: { to: direct:import }
        expect: { error: data, message: "line 4: the row has 3 fields" }
    expect:
      mocks: { rows: { count: 0 } }
