# Each route writes with one schema and shows what a reader gets.
inline: |
  - routeTemplate:
      id: through
      parameters: [name: name, name: schema, {name: naming, defaultValue: ambiguous}]
      from:
        uri: "direct:{{name}}"
        steps:
          - marshal: {avro: {schema: "{{schema}}"}}
          - unmarshal: {avro: {schema: "{{schema}}", includeType: "{{naming}}"}}
          - marshal: {json: {}}
  - templatedRoute:
      routeTemplateRef: through
      parameters: [{name: name, value: event}, {name: schema, value: event.avsc}]
  - templatedRoute:
      routeTemplateRef: through
      parameters: [{name: name, value: always}, {name: schema, value: event.avsc}, {name: naming, value: always}]
  - templatedRoute:
      routeTemplateRef: through
      parameters: [{name: name, value: never}, {name: schema, value: event.avsc}, {name: naming, value: never}]
  - templatedRoute:
      routeTemplateRef: through
      parameters: [{name: name, value: row}, {name: schema, value: row.avsc}]
  - beans:
      - {name: db, type: drom.sqlite, properties: {file: "{{test.dir}}/db"}}
  - from:
      uri: direct:file
      steps:
        - marshal: {avro: {schema: event.avsc, container: true}}
        - unmarshal: {avro: {container: true}}
        - transacted: {}
        - split: {simple: "${body}", steps: [to: "outbox:events?key=k"]}
  - from:
      uri: outbox:events
      steps:
        - marshal: {avro: {schema: event.avsc}}
        - unmarshal: {avro: {schema: event.avsc}}
        - setBody: {simple: "${body[@type]} ${body[order]}"}
        - to: mock:events
  - from:
      uri: direct:newer
      steps:
        - marshal:
            avro:
              container: true
              schema: '{"type": "record", "name": "R", "fields": [{"name": "at", "type": {"type": "long", "logicalType": "local-timestamp-millis"}}]}'
        - unmarshal:
            avro:
              container: true
              schema: >-
                {"type": "record", "name": "R", "fields": [{"name": "note", "type": "string", "default": "none"},
                {"name": "at", "type": {"type": "long", "logicalType": "local-timestamp-micros"}}]}
tests:
  - name: records with the same fields keep their type, and others need no name
    do:
      - send: { to: direct:event, body: {"@type": "shop.Cancelled", "order": 1} }
        expect: { body: {"@type": "shop.Cancelled", "order": 1} }
      - send: { to: direct:event, body: {"@type": "Confirmed", "order": 1} }
        expect: { body: {"@type": "shop.Confirmed", "order": 1} }
      - send: { to: direct:event, body: {"order": 1, "cause": {"shop.Cancelled": {"order": 2}}} }
        expect: { body: {"order": 1, "cause": {"@type": "shop.Cancelled", "order": 2}} }
      - send: { to: direct:always, body: {"order": 1, "cause": null} }
        expect: { body: {"@type": "shop.Refunded", "order": 1, "cause": null} }
      - send: { to: direct:never, body: {"@type": "Cancelled", "order": 1} }
        expect: { body: {"order": 1} }
  - name: a type is never guessed
    do:
      - send: { to: direct:event, body: {"order": 1} }
        expect: { error: data, message: "fits both shop.Confirmed and shop.Cancelled" }
      - send: { to: direct:event, body: {"order": 1, "cause": {"order": 2}} }
        expect: { error: data, message: "$.cause: the value fits both" }
      - send: { to: direct:event, body: {"@type": "Shipped", "order": 1} }
        expect: { error: data, message: "the @type is 'Shipped'" }
      - send: { to: direct:row, body: {"state": "NEW", "state@type": "Stat"} }
        expect: { error: data, message: "$.state: the @type is 'Stat'" }
      - send: { to: direct:row, body: {"@type": "shop.Cancelled"} }
        expect: { error: data, message: "expected Row" }
  - name: the type survives a split and an outbox
    do:
      - send: { to: direct:file, body: [{"@type": "Cancelled", "order": 1}, {"@type": "Confirmed", "order": 2}] }
    expect: { mocks: { events: { bodies: [shop.Cancelled 1, shop.Confirmed 2] } } }
  - name: a date and a local time are those that the text shows
    do:
      - send: { to: direct:row, body: {"day": "2024-03-01T00:00:00+01:00", "local": "1970-01-01T00:00:01.5-05:00", "clock": "00:01:00", "nanos": "1970-01-01T01:00:00.000000007+01:00"} }
        expect: { body: {"day": "2024-03-01", "local": 1500, "clock": 60000, "nanos": 7, "paid": false, "seal": "", "odd": "", "state": null} }
      - send: { to: direct:row, body: {"day": "2024-03-01T23:30:00-05:00", "local": "7"} }
        expect: { body: {"day": "2024-03-01", "local": 7, "clock": 0, "nanos": 0, "paid": false, "seal": "", "odd": "", "state": null} }
      - send: { to: direct:row, body: {"day": "20240301"} }
        expect: { error: data, message: "ISO 8601" }
  - name: JSON text, 1 for true, an invalid decimal, and a branch named beside its field
    do:
      - send: { to: direct:row, body: '{"paid": 1, "odd": "Bw==", "state": "NEW", "state@type": "State"}' }
        expect: { body: {"day": "1970-01-01", "local": 0, "clock": 0, "nanos": 0, "paid": true, "seal": "", "odd": "Bw==", "state": "NEW", "state@type": "State"} }
      - send: { to: direct:row, body: {"state": {"string": "NEW"}} }
        expect: { body: {"day": "1970-01-01", "local": 0, "clock": 0, "nanos": 0, "paid": false, "seal": "", "odd": "", "state": "NEW"} }
      - send: { to: direct:row, body: {"paid": 2} }
        expect: { error: data, message: "$.paid" }
  - name: words are no base64
    do:
      - send: { to: direct:row, body: {"seal": "hello world"} }
        expect: { error: data, message: "expected bytes or base64" }
      - send: { to: direct:row, body: {"seal": "helloworld"} }
        expect: { error: data, message: "expected bytes or base64" }
  - name: a container file is converted to the schema of the route
    do:
      - send: { to: direct:newer, body: {"at": 2} }
        expect: { body: [{"note": "none", "at": 2000}] }
