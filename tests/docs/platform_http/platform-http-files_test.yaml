routes: platform-http-files.yaml
inline: |
  - route:
      from:
        uri: file:inbox?delete=true
        steps:
          - to: mock:out
tests:
  - name: the body becomes a file
    do:
      - send: { route: route1, body: tea }
    expect:
      mocks: { out: { bodies: [tea] } }
