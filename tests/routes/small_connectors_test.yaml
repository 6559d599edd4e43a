inline: |
  - beans:
      - { name: set, type: drom.dataSet, properties: { defaultBodies: [a, b], size: 3 } }
      - { name: other, type: org.apache.camel.component.dataset.SimpleDataSet, properties: { defaultBody: a, size: 3 } }
  - from: { uri: "dataset:set", steps: [to: "dataset:set", to: "dataset:other", to: "mock:set"] }
  - from:
      uri: direct:language
      steps:
        - to: language:simple:classpath:endpoint_forms.txt
        - to: language:simple:a%20b+${body}
        - to: language:constant:unused?transform=false
  - from: { uri: "direct:header", steps: [to: "language:simple?allowTemplateFromHeader=true"] }
  - from: { uri: "direct:computed", steps: [toD: "language:simple?script=${body}"] }
  - from:
      uri: timer:request?repeatCount=1&exchangePattern=InOut
      steps:
        - to: seda:q?exchangePattern=InOnly&lazyStartProducer=true
        - setBody: { simple: "${body}${exchangePattern}" }
        - to: mock:request
  - from: { uri: "seda:q?exchangePattern=InOut", steps: [setBody: { simple: "${exchangePattern}" }, to: "vm:q"] }
  - from: { uri: "vm:q", steps: [to: "mock:vm"] }
  - from:
      uri: direct:rollback
      steps:
        - transacted:
            steps:
              - to: mock:now?transacted=true&exchangePattern=InOut
              - to: mock:later?transacted=true&exchangePattern=InOnly
              - throwException: { message: undo }
  - from: { uri: "direct:log", steps: [to: "log:x?logMask=true&style=Fixed"] }
  - from:
      uri: direct:lines
      steps:
        - to: stream:file?fileName={{test.dir}}/a/b&encoding=iso-8859-1&appendNewLine=false
        - to: controlbus:route?routeId=lines&action=start
  - route:
      id: lines
      autoStartup: false
      from:
        uri: stream:file?fileName={{test.dir}}/a/b&encoding=iso-8859-1&groupLines=2
        steps: [setBody: { simple: "${header.CamelStreamIndex} ${header.CamelStreamComplete} ${body}" }, to: "mock:lines"]
tests:
  - name: a data set is sent and checked
    do: [advance: 2s]
    expect:
      mocks: { set: { bodies: [a, b, a] } }
      log: ["3 of 3 messages, 0 wrong", "3 of 3 messages, 1 wrong", message 1 has another body]
  - name: a message becomes a script only where the route allows it
    do:
      - send: { to: "direct:language", body: "${routeId}", headers: { CamelLanguageScript: other } }
        expect: { body: "a b hello ${routeId}" }
      - send: { to: "direct:header", body: x, headers: { CamelLanguageScript: "<${body}>" } }
        expect: { body: <x> }
      - send: { to: "direct:header", body: x }
        expect: { error: data, message: no script }
      - send: { to: "direct:computed", body: x }
        expect: { error: config, message: into a script }
  - name: exchangePattern holds for one endpoint, and vm has its own queues
    do:
      - advance: 2s
      - send: { to: "direct:rollback" }
        expect: { error: java.lang.Exception, message: undo }
    expect:
      mocks: { request: { bodies: [InOut] }, vm: { bodies: [InOnly] }, now: { count: 1 }, later: { count: 0 } }
  - name: logMask hides secrets in text
    do:
      - send: { to: "direct:log", body: "<password>abc</password><a>b</a> token=de" }
    expect: { log: ["Body                <password>***</password><a>b</a> token=**"] }
  - name: lines come in groups
    do:
      - send: { to: "direct:lines", body: "ä\r\nb\nc" }
      - advance: 1s
    expect:
      mocks: { lines: { bodies: ["0 false ä\nb\n", "1 true c\n"] } }
  - name: an empty stream has no message
    do:
      - send: { to: "direct:lines", body: "" }
      - advance: 1s
    expect:
      mocks: { lines: { count: 0 } }
