inline: |
  - from:
      uri: direct:parts
      steps:
        - setProperty: { name: p, constant: "a long property 1" }
        - split:
            simple: "${body}"
            steps:
              - setVariable: { name: seen, simple: "${header.a}/${header.b}/${header.c}/${exchangeProperty.p}/${exchangeProperty.q}" }
              - choice:
                  when:
                    - { simple: "${body} == 1", steps: [setHeader: { name: a, constant: y }] }
                    - { simple: "${body} == 2", steps: [setHeader: { name: b, constant: "a long header 2" }] }
                    - { simple: "${body} == 3", steps: [setHeader: { name: c, constant: new }, setHeader: { name: d, constant: new }] }
                    - { simple: "${body} == 4", steps: [removeHeader: { name: b }] }
                    - { simple: "${body} == 5", steps: [setProperty: { name: p, constant: "A long property 1" }] }
                    - { simple: "${body} == 6", steps: [setProperty: { name: q, constant: new }] }
              - filter:
                  simple: "${variable.seen} == 'x/a long header 1//a long property 1/'"
                  steps: [to: "mock:clean"]
tests:
  - name: a part sees nothing that the part before it has changed, added or removed
    do:
      - send: { to: direct:parts, body: "1,2,3,4,5,6,7", headers: { a: x, b: a long header 1 } }
    expect:
      mocks: { clean: { count: 7 } }
