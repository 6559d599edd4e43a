# A source keeps its message until the group has left, whatever lies between the two.
inline: |
  - routeTemplate: { id: files, from: { uri: "file:{{test.dir}}/in", steps: [to: kamelet:sink] } }
  - routeTemplate: { id: pass, from: { uri: kamelet:source, steps: [to: direct:group] } }
  - interceptSendToEndpoint: { uri: mock:watched, steps: [to: direct:group] }
  - from: { uri: direct:write, steps: [to: "file:{{test.dir}}/in?fileName=a"] }
  - from:
      uri: kamelet:files
      steps:
        - threads: { poolSize: 1 }
        - saga: {}
        - loop: { constant: 1, copy: true }
        - circuitBreaker:
            resilience4jConfiguration: { timeoutEnabled: true }
            steps: [loadBalance: { failoverLoadBalancer: {}, steps: [recipientList: { simple: "direct:${body}" }] }]
  - from: { uri: direct:slip, steps: [routingSlip: { constant: direct:enrich }] }
  - from: { uri: direct:enrich, steps: [enrich: { constant: direct:kamelet }] }
  - from: { uri: direct:kamelet, steps: [to: kamelet:pass] }
  - route:
      errorHandler: { defaultErrorHandler: { redeliveryPolicy: { maximumRedeliveries: 1 } } }
      from: { uri: direct:retried, steps: [to: mock:flaky, to: mock:watched] }
  - from:
      uri: direct:group
      steps:
        - aggregate: { correlationExpression: { constant: all }, aggregationStrategy: String, completionTimeout: 5s }
        - to: mock:out
tests:
  - name: a routing slip, enrich and a kamelet
    mocks: { out: { failNext: 1, error: transient } }
    do: [send: { to: direct:write, body: slip }, advance: 30s]
    expect: { mocks: { out: { bodies: [slip] } } }
  - name: a redelivery and an interceptor
    mocks: { out: { failNext: 1, error: transient }, flaky: { failNext: 1, error: transient } }
    do: [send: { to: direct:write, body: retried }, advance: 30s]
    expect: { mocks: { out: { bodies: [retried] } } }
