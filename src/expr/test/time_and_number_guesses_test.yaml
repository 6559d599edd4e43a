failOnWarning: true
inline: |
  - beans: [{ name: db, type: drom.sqlite, properties: { file: "{{test.dir}}/t.db" } }, { name: sagas, type: drom.sqlSagaService }]
  - from: { uri: "direct:day", steps: [setBody: { simple: "${date:header.t:dd.MM.yyyy}" }] }
  - from: { uri: "direct:clock", steps: [setBody: { simple: "${date:header.t:HH:mm}" }] }
  - from: { uri: "direct:offset", steps: [setBody: { simple: "${date:header.t:HH:mmX}" }] }
  - from: { uri: "direct:paris", steps: [setBody: { simple: "${date-with-timezone:header.t:Europe/Paris:dd.MM.yyyy}" }] }
  - from: { uri: "direct:lima", steps: [setBody: { simple: "${date-with-timezone:header.t:America/Lima:dd.MM.yyyy}" }] }
  - from: { uri: "direct:parsed", steps: [setHeader: { name: t, simple: "${parseTime(${header.t}, seconds)}" }, to: "direct:day"] }
  - from: { uri: "direct:delay", steps: [delay: { simple: "${header.t}" }] }
  - from: { uri: "direct:queue", steps: [to: "seda:q?durable=true&delay=${header.t}"] }
  - from: { uri: "direct:outbox", steps: [to: "outbox:o?delay=${header.t}"] }
  - from: { uri: "direct:zoned", steps: [to: "seda:q?durable=true&delay=${parseTime(${header.t},iso,Europe/Paris)}"] }
  - from: { uri: "direct:saga", steps: [saga: { name: s, correlation: { header: t }, deadline: { header: t }, steps: [sagaStep: { name: one, action: "mock:one" }] }] }
  - from: { uri: "direct:average", steps: [setBody: { simple: "${average()}" }] }
  - from: { uri: "direct:mean", steps: [setBody: { simple: "${decimalDivide(${sum(${body})}, ${size(${body})}, 2, half_up)}" }] }
  - from: { uri: "direct:floor", steps: [setBody: { simple: "${floor()}" }] }
  - from: { uri: "direct:event", steps: [transformDataType: { toType: application-cloudevents+json }, setBody: { jq: "[.time, .subject]" }] }
tests:
  - name: a CloudEvent has a valid time, and no attribute for a null header
    do:
      - send: { to: "direct:event", headers: { CamelCloudEventTime: 1772717400000 } }
        expect: { warning: E0805 }
      - send: { to: "direct:event", headers: { CamelCloudEventTime: "2026-03-05T13:30:00Z", CamelCloudEventSubject: null } }
        expect: { body: ["2026-03-05T13:30:00Z", null] }
  - name: a number that is hardly milliseconds is reported
    do:
      - send: { to: "direct:day", headers: { t: "1796040000" } }
        expect: { warning: E0805 }
      - send: { to: "direct:day", headers: { t: 20260305 } }
        expect: { warning: E0805 }
      - send: { to: "direct:day", headers: { t: "20260305101500" } }
        expect: { warning: E0805 }
      - send: { to: "direct:day", headers: { t: 1796040000000 } }
        expect: { body: 30.11.2026 }
      - send: { to: "direct:day", headers: { t: 0 } }
        expect: { body: 01.01.1970 }
      - send: { to: "direct:clock", headers: { t: 5400000 } }
        expect: { body: "01:30" }
      - send: { to: "direct:parsed", headers: { t: "1796040000" } }
        expect: { body: 30.11.2026 }
  - name: a missing offset is reported where the result depends on it
    do:
      - send: { to: "direct:paris", headers: { t: "2026-03-05 23:30" } }
        expect: { warning: E0805 }
      - send: { to: "direct:offset", headers: { t: "2026-03-05 23:30" } }
        expect: { warning: E0805 }
      - send: { to: "direct:lima", headers: { t: "2026-03-05" } }
        expect: { warning: E0805 }
      - send: { to: "direct:paris", headers: { t: "2026-03-05" } }
        expect: { body: 05.03.2026 }
      - send: { to: "direct:day", headers: { t: "2026-03-05 23:30" } }
        expect: { body: 05.03.2026 }
  - name: an offset that is dropped is reported
    do:
      - send: { to: "direct:day", headers: { t: "2026-03-05T00:30+01:00" } }
        expect: { warning: E0805 }
      - send: { to: "direct:paris", headers: { t: "2026-03-05T00:30+01:00" } }
        expect: { body: 05.03.2026 }
      - send: { to: "direct:offset", headers: { t: "2026-03-05T00:30+01:00" } }
        expect: { body: "23:30Z" }
      - send: { to: "direct:day", headers: { t: "2026-03-05T00:30+00:00" } }
        expect: { body: 05.03.2026 }
  - name: a due time with an unclear zone or unit is reported
    do:
      - send: { to: "direct:delay", headers: { t: "2026-03-05T08:00" } }
        expect: { warning: E0805 }
      - send: { to: "direct:queue", headers: { t: "2026-03-05T08:00" } }
        expect: { warning: E0805 }
      - send: { to: "direct:outbox", headers: { t: "2026-03-05T08:00" } }
        expect: { warning: E0805 }
      - send: { to: "direct:saga", headers: { t: "2026-03-05T08:00" } }
        expect: { warning: E0805 }
      - send: { to: "direct:queue", headers: { t: 20260305 } }
        expect: { warning: E0805 }
      - send: { to: "direct:queue", headers: { t: 1650000001 } }
        expect: { warning: E0805 }
  - name: a clear due time is taken
    do:
      - send: { to: "direct:queue", body: "ok", headers: { t: "2026-03-05T08:00Z" } }
        expect: { body: ok }
      - send: { to: "direct:queue", body: "ok", headers: { t: "20260305ms" } }
        expect: { body: ok }
      - send: { to: "direct:queue", body: "ok", headers: { t: 1814400000 } }
        expect: { body: ok }
      - send: { to: "direct:queue", body: "ok", headers: { t: 1796040000000 } }
        expect: { body: ok }
      - send: { to: "direct:zoned", body: "ok", headers: { t: "2026-03-05T08:00" } }
        expect: { body: ok }
  - name: dropped digits are reported
    do:
      - send: { to: "direct:average", body: [1, 2] }
        expect: { warning: E0809 }
      - send: { to: "direct:average", body: [1, 3] }
        expect: { body: 2 }
      - send: { to: "direct:mean", body: [1, 2] }
        expect: { body: 1.50 }
      - send: { to: "direct:floor", body: "0.99999999999999999999" }
        expect: { warning: E0809 }
      - send: { to: "direct:floor", body: "2.0" }
        expect: { body: 2 }
