routes: file-data-inbox.yaml
inline: |
  - route:
      from:
        uri: direct:put
        steps:
          - to: file:data/inbox/new?fileName=a.csv
          - to: file:data/inbox?fileName=b.txt
  - route:
      from:
        uri: file:data/outbox?recursive=true&delete=true
        steps:
          - setBody: { simple: "${file:name}: ${body}" }
          - to: mock:out
tests:
  - name: CSV files are taken, from folders below as well
    do:
      - send: { to: direct:put, body: tea }
    expect:
      mocks: { out: { bodies: ["new/a.csv: tea"] } }
