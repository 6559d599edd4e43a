routes: file-data-legacy.yaml
inline: |
  - route:
      from:
        uri: direct:put
        steps:
          - to: file:data/legacy?fileName=a&charset=iso-8859-1
  - route:
      from:
        uri: file:data/answers?charset=utf-16le&delete=true
        steps:
          - convertBodyTo: String
          - to: mock:out
tests:
  - name: each folder has its own character set
    do:
      - send: { to: direct:put, body: Zoë }
    expect:
      mocks: { out: { bodies: ["Grüße, Zoë"] } }
