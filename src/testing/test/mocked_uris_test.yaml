properties: { pay: "https://Pay.invalid:443" }
stub: nats
inline: |
  - beans:
      - { name: twice, type: drom.resilience, properties: { maxRetries: 2, retryDelay: 1s } }
  - from:
      uri: direct:charge
      steps:
        - to: "{{pay}}/charges?httpMethod=POST"
        - unmarshal: { json: {} }
        - setBody: { simple: "${body[id]} ${header.CamelHttpResponseCode} ${header.Location}" }
  - from:
      uri: direct:caught
      steps:
        - doTry:
            steps: [to: "https://pay.invalid/charges"]
            doCatch:
              - exception: [org.apache.camel.http.base.HttpOperationFailedException]
                steps:
                  - setBody: { simple: "${exchangeProperty.CamelHttpResponseCode} ${exchangeProperty.CamelHttpResponseBody}" }
  - from: { uri: "direct:lenient", steps: [to: "https://pay.invalid/charges?throwExceptionOnFailure=false"] }
  - from: { uri: "direct:fine", steps: [to: "https://pay.invalid/charges?okStatusCodeRange=200-299,404"] }
  - from: { uri: "direct:retried", steps: [to: "https://pay.invalid/charges?httpMethod=PUT&resilience=twice"] }
  - from: { uri: "direct:once", steps: [to: "https://pay.invalid/charges?httpMethod=POST&resilience=twice"] }
  - from:
      uri: direct:gives-up
      steps: [to: "https://pay.invalid/charges?httpMethod=PUT&resilience=twice&throwExceptionOnFailure=false"]
  - from: { uri: "direct:user", steps: [toD: "http://users.invalid:8080/users/${body}"] }
  - from: { uri: "direct:outer", steps: [to: "direct:inner", to: "mock:direct:old", to: "nats:news"] }
  - route: { id: inner, from: { uri: "direct:inner", steps: [setBody: { constant: real }] } }
  - from: { uri: "direct:old", steps: [setBody: { constant: real }] }
  - from: { uri: "direct:polls", steps: [poll: "file:{{test.dir}}/in"] }
tests:
  - name: a reply arrives as from a server, however the URI is spelt
    mocks: { "https://pay.invalid/charges": { reply: { id: 7 }, status: 201, headers: { Location: /c/7 } } }
    do: [{ send: { to: direct:charge, body: { eur: 5 } }, expect: { body: 7 201 /c/7 } }]
    expect: { mocks: { "{{pay}}/charges/": { bodies: [{ eur: 5 }] } } }
  - name: a status fails the send, unless the endpoint accepts it
    mocks: { "https://pay.invalid/charges": { status: 404, reply: gone } }
    do:
      - { send: { to: direct:charge }, expect: { error: rejected, message: answered 404 } }
      - { send: { to: direct:caught }, expect: { body: 404 gone } }
      - { send: { to: direct:lenient }, expect: { body: gone, headers: { CamelHttpResponseCode: 404 } } }
      - { send: { to: direct:fine }, expect: { body: gone } }
  - name: a policy repeats only what it would repeat for the real endpoint
    mocks: { "https://pay.invalid/*": { failNext: 3, error: 500, reply: paid } }
    do:
      - { send: { to: direct:once, body: a }, expect: { error: transient } }
      - { send: { to: direct:retried, body: b }, expect: { body: paid, headers: { CamelHttpResponseCode: 200 } } }
    expect: { mocks: { "https://pay.invalid/charges": { bodies: [b] } } }
  - name: a policy that gives up leaves the last answer
    mocks: { "https://pay.invalid/charges": { status: 503, reply: busy } }
    do: [{ send: { to: direct:gives-up, body: a }, expect: { body: busy } }]
    expect: { mocks: { "https://pay.invalid/charges": { bodies: [a, a, a] } } }
  - name: a computed URI gets the most exact mock, and all that match record it
    mocks:
      "http://users.invalid:8080/users/*": { reply: anybody }
      "http://users.invalid:8080/users/1": { reply: ada }
    do:
      - { send: { to: direct:user, body: 1 }, expect: { body: ada } }
      - { send: { to: direct:user, body: 2 }, expect: { body: anybody } }
    expect: { mocks: { "http://users.invalid:8080/users/*": { count: 2 } } }
  - name: a route and a stub can be mocked, and the name of a mock can look like a URI
    mocks: { "direct:inner": { reply: mocked } }
    do:
      - { send: { to: direct:outer }, expect: { body: mocked } }
      - { send: { route: inner }, expect: { body: real } }
      - { send: { to: direct:old }, expect: { body: real } }
    expect: { mocks: { "direct:old": { bodies: [mocked] }, "nats:news": { count: 1 } } }
  - name: poll gets the reply
    mocks: { "file:{{test.dir}}/in": { reply: content } }
    do: [{ send: { to: direct:polls }, expect: { body: content } }]
