# A file above maxBodySize passes only as a stream.
inline: |
  - from: { uri: "direct:drop", steps: [to: "file:{{test.dir}}/in?fileName=items.csv"] }
  - from:
      uri: "file:{{test.dir}}/in?maxBodySize=10"
      steps:
        - unmarshal: { csv: { useMaps: true, lazyLoad: true } }
        - marshal: { jsonLines: {} }
        - to: "file:{{test.dir}}/between?fileName=items.jsonl"
  - from:
      uri: "file:{{test.dir}}/between?maxBodySize=10"
      steps:
        - unmarshal: { jsonLines: { lazyLoad: true } }
        - split: { simple: "${body}", streaming: true, steps: [to: "mock:records"] }
tests:
  - name: a file is converted and split without being loaded
    do:
      - send: { to: "direct:drop", body: "sku,name\n1,tea\n2,rice\n" }
      - advance: 10s
    expect:
      mocks: { records: { bodies: [{ sku: "1", name: tea }, { sku: "2", name: rice }] } }
