failOnWarning: true
inline: |
  - beans:
      - name: db
        type: drom.sqlite
        properties: { file: "{{test.dir}}/t.db", init: "CREATE TABLE paid (moment TEXT, amount TEXT)" }
  - from:
      uri: direct:pay
      steps:
        - setHeader: { name: moment, simple: "${parseTime(${body[day]}, \"yyyyMMdd'T'HH\", Europe/Berlin)}" }
        - setHeader: { name: amount, simple: "${decimalAdd(${body[net]}, 0.01)}" }
        - validate: { simple: "${header.moment} < ${parseTime(1796040000, seconds)} && ${header.amount} > 9" }
        - to: "sql:INSERT INTO paid VALUES (:#moment, :#amount)"
        - script:
            lua: |
              headers.at = parseTime(body.day, "yyyyMMdd'T'HH", "Europe/Berlin")
              headers.sum = decimalAdd(body.net, 0.01)
        - to: "sql:INSERT INTO paid VALUES (:#at, :#sum)"
tests:
  - name: simple and Lua store the same time and all digits
    do:
      - send: { to: direct:pay, body: { day: 20260305T14, net: "12345678901234567890.09" } }
    expect:
      sql:
        - query: SELECT count(*) AS n FROM paid WHERE moment = '2026-03-05 13:00:00.000Z' AND amount = '12345678901234567890.10'
          rows: [{ n: 2 }]
