properties:
  who: global
  period: 1h
  camel.kamelet.greet.named.who: configured
inline: |
  - beans:
      - name: db
        type: drom.sqlite
        properties:
          file: "{{test.dir}}/k.db"
          init: CREATE TABLE t (v TEXT)
  - routeTemplate:
      id: greet
      parameters: [{ name: who, defaultValue: world }]
      from: { uri: "kamelet:source", steps: [{ setBody: { id: text, simple: "${body}<{{who}}>" } }] }
  - routeTemplate:
      id: outer
      from: { uri: "kamelet:source", steps: [{ to: "kamelet:greet?who={{who}}!" }, { to: "kamelet:greet" }] }
  - routeTemplate:
      id: parts
      from:
        uri: kamelet:source
        steps: [{ split: { simple: "${body}", delimiter: ",", steps: [{ to: "kamelet:sink" }] } }]
  - routeTemplate:
      id: send
      from: { uri: "kamelet:source", steps: [{ to: "mock:before" }, { to: "mock:{{name}}" }] }
  - routeTemplate:
      id: insert
      from: { uri: "kamelet:source", steps: [{ to: "sql:INSERT INTO t VALUES (:#${body})" }] }
  - routeTemplate:
      id: twice
      from: { uri: "direct:twice", steps: [{ onCompletion: { steps: [{ to: "kamelet:send?name=done" }] } }, { to: "kamelet:sink" }, { to: "kamelet:sink" }] }
  - routeTemplate:
      id: queue
      from: { uri: "file:{{test.dir}}/{{name}}", steps: [{ to: "kamelet:greet" }, { to: "kamelet:sink" }] }
  - from:
      uri: direct:values
      steps:
        - to: kamelet:greet
        - to: kamelet:greet?who={{who}}
        - to: kamelet:greet/named
        - to: kamelet:greet/named?who=a+b%20/c
        - to: kamelet:greet?who=RAW(a&b)
        - to: kamelet:greet?who={{?unset}}
        - to: kamelet:outer?who=in
  - from: { uri: "direct:step", steps: [{ kamelet: parts }, { to: "mock:part" }] }
  - from: { uri: "direct:block", steps: [{ kamelet: { name: parts, steps: [{ to: "mock:part" }] } }, { to: "mock:whole" }] }
  - from: { uri: "direct:endpoint", steps: [{ to: "kamelet:parts" }, { to: "mock:whole" }] }
  - from: { uri: "direct:dynamic", steps: [{ toD: "kamelet:greet?who=${header.who}" }] }
  - from: { uri: "direct:tap", steps: [{ wireTap: "kamelet:send?name=tap" }] }
  - from:
      uri: direct:variable
      steps: [{ to: { uri: "kamelet:greet", variableReceive: v } }, { setBody: { simple: "${body} ${variable.v}" } }]
  - route:
      errorHandler:
        deadLetterChannel:
          deadLetterUri: kamelet:send?name=dead
          redeliveryPolicy: { maximumRedeliveries: 1 }
      from: { uri: "direct:retry", steps: [{ to: "kamelet:send?name=flaky" }] }
  - from: { uri: "direct:unit", steps: [{ transacted: {} }, { to: "kamelet:insert" }, { rollback: no }] }
  - from: { uri: "direct:count", steps: [{ to: "sql:SELECT count(*) FROM t?outputType=SelectOne" }] }
  - from: { uri: "kamelet:twice", steps: [{ setBody: { id: once, simple: "${body}+" } }] }
  - from: { uri: "direct:enqueue", steps: [{ to: "file:{{test.dir}}/jobs?fileName=a.txt" }] }
  - route: { id: jobs, from: { uri: "kamelet:queue?name=jobs", steps: [{ to: "mock:job" }] } }
  - from:
      uri: kamelet:timer-source
      parameters: { message: '{"a": 1}', repeatCount: 2 }
      steps:
        - to: kamelet:json-deserialize-action
        - to: kamelet:insert-header-action?name=a&value=${body[a]}
        - to: kamelet:has-header-filter-action?name=a
        - to: kamelet:set-body-action?value=tick ${header.a}
        - to: mock:tick
        - to: kamelet:log-sink
        - to: kamelet:drop-header-action?name=a
        - to: kamelet:has-header-filter-action?name=a
        - to: mock:never
tests:
  - name: each use has its own values, taken literally
    do:
      - send: { to: direct:values }
        expect: { body: "<world><global><configured><a+b%20/c><a&b><world><in!><world>" }
  - name: the step passes each message of the sink to the steps that follow
    do: [{ send: { to: direct:step, body: "a,b" } }]
    expect: { mocks: { part: { bodies: [a, b] } } }
  - name: the step with steps of its own goes on with the whole message
    do: [{ send: { to: direct:block, body: "a,b" } }]
    expect: { mocks: { part: { bodies: [a, b] }, whole: { bodies: ["a,b"] } } }
  - name: an endpoint goes on once
    do: [{ send: { to: direct:endpoint, body: "a,b" } }]
    expect: { mocks: { whole: { bodies: ["a,b"] } } }
  - name: a value from the message stays data
    do:
      - send: { to: direct:dynamic, body: x, headers: { who: "${body}{{who}}&a=%20" } }
        expect: { body: "x<${body}{{who}}&a=%20>" }
  - name: a kamelet is the target of a tap
    do: [{ send: { to: direct:tap, body: x } }, { advance: 10ms }]
    expect: { mocks: { tap: { bodies: [x] } } }
  - name: the reply goes into a variable
    do: [{ send: { to: direct:variable, body: x }, expect: { body: x x<world> } }]
  - name: a redelivery repeats only the failed step of the kamelet
    mocks: { flaky: { failNext: 1 } }
    do: [{ send: { to: direct:retry, body: x } }]
    expect: { mocks: { before: { count: 1 }, flaky: { count: 1 }, dead: { count: 0 } } }
  - name: a kamelet takes dead letters
    mocks: { flaky: { failNext: 2 } }
    do: [{ send: { to: direct:retry, body: x } }]
    expect: { mocks: { dead: { bodies: [x] } } }
  - name: a failing dead letter kamelet gives the error back
    mocks: { flaky: { failNext: 2 }, dead: { failNext: 1 } }
    do: [{ send: { to: direct:retry, body: x }, expect: { error: transient } }]
  - name: a kamelet rolls back with its caller
    do:
      - { send: { to: direct:unit, body: x }, expect: { error: java.lang.Exception } }
      - { send: { to: direct:count }, expect: { body: 0 } }
  - name: a source sends to its sink twice
    do: [{ send: { to: direct:twice, body: x }, expect: { body: x++ } }, { advance: 10ms }]
    expect: { mocks: { done: { bodies: [x++] } } }
  - name: the source of a kamelet delivers again what the route has failed on
    mocks: { job: { failNext: 1 } }
    do: [{ send: { to: direct:enqueue, body: x } }, { advance: 10s }]
    expect:
      mocks: { job: { bodies: [x<world>] } }
      routes: { jobs: { failed: 1, completed: 1 } }
  - name: built-in kamelets ignore global properties with the names of their parameters
    do: [{ advance: 5s }]
    expect:
      mocks: { tick: { bodies: [tick 1, tick 1] }, never: { count: 0 } }
      log: ["Body: tick 1"]
