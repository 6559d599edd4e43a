inline: |
  - from:
      uri: direct:write
      steps: [loop: { constant: 21, steps: [setBody: { simple: "${body}${body}" }] }, to: "file:{{test.dir}}/in?fileName=a"]
  - from:
      uri: file:{{test.dir}}/in?maxBodySize=1500000
      steps: [split: { simple: "${body}", streaming: true, steps: [setBody: { simple: "${body.length}" }, to: mock:out] }]
  - from: { uri: direct:caller, steps: [setBody: { constant: failing }, toD: "direct:${body}"] }
  - route:
      errorHandler: { deadLetterChannel: { deadLetterUri: mock:dead, useOriginalMessage: true } }
      from: { uri: direct:failing, steps: [throwException: { message: broken }] }
tests:
  - name: a route that leads to useOriginalMessage keeps the message
    do: [send: { to: direct:caller, body: first }]
    expect: { mocks: { dead: { bodies: [first] } } }
  - name: another route still streams
    do: [send: { to: direct:write, body: x }, advance: 5s]
    expect: { mocks: { out: { bodies: [2097152] } } }
