kind: Kamelet
metadata: {name: k}
spec:
  definition: {required: [a], properties: {a: {}, b: {default: 1}}}
  template: {from: {uri: "kamelet:source", steps: [{log: "{{a}}"}, {to: "kamelet:sink"}]}}
---
kind: Pipe
spec:
  source: {uri: "timer:t"}
  sink: {ref: {kind: Kamelet, name: k}, properties: {a: x}}
  errorHandler: {sink: {endpoint: {uri: "kamelet:k?a=1"}, parameters: {maximumRedeliveries: 1}}}
---
kind: List
items:
  - kind: Integration
    spec:
      traits: {camel: {properties: [a = b]}}
      sources: [{name: a.yaml, content: "- from: {uri: 'direct:a', steps: [{toD: 'kamelet:k?a=${body}'}]}"}]
