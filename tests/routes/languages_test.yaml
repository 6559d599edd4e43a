inline: |
  - beans:
      - { name: large, type: drom.expression, properties: { expression: "${body} > 100" } }
  - from:
      uri: direct:ref
      steps:
        - filter: { ref: large, steps: [to: mock:out] }
  - from:
      uri: direct:xpath
      steps:
        - split:
            xpath: { expression: "//s:i/text()", namespace: [{ key: s, value: "urn:s" }] }
            steps: [to: mock:out]
        - log: "${xpath(count(/*/*))} items"
  - from:
      uri: direct:jq
      steps:
        - split: { jq: ".[].name", steps: [to: mock:out] }
  - from:
      uri: direct:lua
      steps:
        - script:
            lua: |
              headers.KIND = headers.kind .. "!"
              headers.gone = nil
              properties.p, variables.v = 1, {2}
              variables["global:seen"] = (variables["global:seen"] or 0) + 1
              body.n = body.n + 1
        - setBody:
            simple: "${body} ${headers} ${exchangeProperty.p} ${variable.v} ${variable.global:seen}"
  - from:
      uri: direct:simple
      steps:
        - script: { simple: "${concat(${header.a},${setHeader(a,int,5)})}${setVariable(v,x)}${listAdd(${variable.v})}" }
tests:
  - name: a named expression is a predicate
    do: [send: { to: direct:ref, body: 5 }, send: { to: direct:ref, body: 500 }]
    expect:
      mocks: { out: { bodies: [500] } }
  - name: split does not cut a single result at its commas
    do:
      - send: { to: direct:xpath, body: '<o xmlns="urn:s"><i>a,b</i></o>' }
      - send: { to: direct:xpath, body: "<o/>" }
      - send: { to: direct:jq, body: [name: "c,d"] }
      - send: { to: direct:jq, body: [] }
      - send: { to: direct:jq, body: [name: e, name: f] }
    expect:
      mocks: { out: { bodies: ["a,b", "c,d", e, f] } }
      log: [1 items, 0 items]
  - name: a lua script changes the exchange, and a failed one changes nothing
    do:
      - send: { to: direct:lua, body: { n: 1 }, headers: { Kind: k, gone: x } }
        expect: { body: '{"n":2} {"Kind":"k!"} 1 [2] 1' }
      - send: { to: direct:lua, headers: { Kind: k } }
        expect: { error: data, message: "lua:5:", headers: { Kind: k } }
      - send: { to: direct:lua, body: { n: 1 }, headers: { Kind: k } }
        expect: { body: '{"n":2} {"Kind":"k!"} 1 [2] 2' }
  - name: a simple script changes the exchange
    do:
      - send: { to: direct:simple, body: [w], headers: { a: old } }
        expect: { body: [w, x], headers: { a: 5 } }
