inline: |
  - errorHandler:
      deadLetterChannel:
        deadLetterUri: mock:dead
        redeliveryPolicy: { maximumRedeliveries: 2, redeliveryDelay: 1m }
  - onException:
      exception: [data]
      handled: { constant: "true" }
      steps:
        - setBody: { simple: "refused: ${exception.message}" }
  - route:
      id: work
      from:
        uri: direct:work
        steps:
          - setBody: { simple: "${body}!" }
          - to: mock:target
          - log: "delivered ${body}"
  - route:
      id: parse
      from:
        uri: direct:parse
        steps:
          - unmarshal: { json: {} }
  - route:
      id: guarded
      from:
        uri: direct:guarded
        steps:
          - doTry:
              steps:
                - to: mock:target
                - setBody: { constant: never }
              doCatch:
                - exception: [java.net.ConnectException]
                  steps:
                    - setBody: { simple: "caught ${exception.message}" }
              doFinally:
                steps:
                  - setHeader: { name: finally, constant: "yes" }
tests:
  - name: the failed step alone is tried again
    mocks: { target: { failNext: 2, error: transient } }
    do:
      - send: { to: direct:work, body: hello }
        expect: { body: "hello!" }
    expect:
      mocks: { target: { count: 1, bodies: ["hello!"] }, dead: { count: 0 } }
      routes: { work: { completed: 1, redelivered: 2 } }
      log: ["delivered hello!"]
  - name: what is given up goes to the dead letter endpoint and counts as handled
    mocks: { target: { failNext: 3, error: transient } }
    do:
      - send: { to: direct:work, body: hello }
    expect:
      mocks: { dead: { count: 1, bodies: ["hello!"] } }
      routes: { work: { completed: 1, failed: 0 } }
  - name: a dead letter endpoint that fails keeps the message with its sender
    mocks: { target: { failNext: 3, error: transient }, dead: { failNext: 1, error: not_connected } }
    do:
      - send: { to: direct:work, body: hello }
        expect: { error: transient, message: "mock:dead" }
  - name: a closer clause takes an error from the dead letter channel
    do:
      - send: { to: direct:parse, body: "{broken" }
        expect: { body: "refused: not valid JSON: syntax error at byte 1" }
    expect:
      mocks: { dead: { count: 0 } }
  - name: doTry catches, finally runs, no redelivery happens
    mocks: { target: { failNext: 1, error: not_connected } }
    do:
      - send: { to: direct:guarded, body: x }
        expect: { body: "caught injected by the test", headers: { finally: "yes" } }
    expect:
      routes: { guarded: { redelivered: 0 } }
  - name: the next route starts with all its attempts (C49)
    mocks: { target: { failNext: 2, error: transient } }
    do:
      - send: { to: direct:work, body: hello, headers: { tenant: t1 } }
        expect: { headers: { tenant: t1, CamelRedeliveryCounter: null } }
