failOnWarning: true
inline: |
  - from:
      uri: direct:write
      steps:
        - marshal: { csv: { header: "id,name", writeHeader: false } }
  - from:
      uri: direct:meant
      steps:
        - marshal: { csv: { header: "id,name", writeHeader: false }, suppressWarnings: no-match }
  - from:
      uri: direct:read
      steps:
        - unmarshal: { csv: { useMaps: true, header: "id,name" } }
  - from:
      uri: direct:skip
      steps:
        - unmarshal: { csv: { useMaps: true, header: "id,name", skipHeaderRecord: true, ignoreExtraFields: true } }
tests:
  - name: a misspelt column is not an optional one
    do:
      - send: { to: "direct:write", body: { id: 1, Name: a } }
        expect: { warning: E0812 }
      - send: { to: "direct:write", body: { key: 1 } }
        expect: { warning: E0812 }
      - send: { to: "direct:write", body: { id: 1, city: a } }
        expect: { body: "1,\r\n" }
      - send: { to: "direct:meant", body: { id: 1, Name: a } }
        expect: { body: "1,\r\n" }
  - name: the names of the text disagree with the header
    do:
      - send: { to: "direct:read", body: "id,name\n1,a" }
        expect: { warning: E0818 }
      - send: { to: "direct:skip", body: "name,id\na,1" }
        expect: { error: data, message: E0806 }
      - send: { to: "direct:skip", body: "Nr,Name\n1,a" }
        expect: { body: [{ id: "1", name: a }] }
  - name: fields beyond the header
    do:
      - send: { to: "direct:read", body: "1,a,b" }
        expect: { error: data, message: "the row has 3 fields, the header has 2" }
      - send: { to: "direct:read", body: "1,a," }
        expect: { body: [{ id: "1", name: a }] }
      - send: { to: "direct:skip", body: "id,name,x\n1,a,b" }
        expect: { body: [{ id: "1", name: a }] }
