failOnWarning: true
inline: |
  - from:
      uri: direct:put
      steps:
        - to: file:{{test.dir}}?fileName=${header.name}
  - from:
      uri: file:{{test.dir}}/in?delete=true
      steps: [setBody: { simple: "<${body}>" }, to: "mock:in"]
  - from:
      uri: file:{{test.dir}}/announced?doneFileName=ready
      steps: [to: "mock:announced"]
  - from:
      uri: direct:take
      steps:
        - pollEnrich: { simple: "file:{{test.dir}}/scans?fileName=${body}", timeout: 0 }
tests:
  - name: a file is taken after a second without a change, also an empty one
    do:
      - advance: 1100ms
      - send: { to: "direct:put", body: a, headers: { name: in/a } }
      - advance: 700ms
      - send: { to: "direct:put", body: aa, headers: { name: in/a } }
      - send: { to: "direct:put", body: "", headers: { name: in/b } }
      - advance: 2s
    expect:
      mocks: { in: { bodies: [<aa>, <>] } }
  - name: a done file needs no wait
    do:
      - send: { to: "direct:put", body: a, headers: { name: announced/a } }
      - send: { to: "direct:put", body: "", headers: { name: announced/ready } }
      - advance: 1100ms
    expect:
      mocks: { announced: { bodies: [a] } }
  - name: a step gets a file that was just written
    do:
      - send: { to: "direct:put", body: scan, headers: { name: scans/a } }
      - send: { to: "direct:take", body: a }
        expect: { body: scan }
