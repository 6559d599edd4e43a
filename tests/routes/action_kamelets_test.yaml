# The built-in kamelets that edit and filter messages.
properties:
  schema: '{"type": "record", "name": "A", "fields": [{"name": "a", "type": "long"}]}'
inline: |
  - from:
      uri: direct:avro
      steps:
        - to: { uri: "kamelet:avro-serialize-action", parameters: { schema: "{{schema}}" } }
        - to: mock:avro
        - to: { uri: "kamelet:avro-deserialize-action", parameters: { schema: "{{schema}}" } }
  - from: { uri: "direct:extract", steps: [to: "kamelet:extract-field-action?field=a"] }
  - from: { uri: "direct:trim", steps: [to: "kamelet:extract-field-action?field=a&trimField=true"] }
  - from: { uri: "direct:header", steps: [to: "kamelet:extract-field-action?field=a&headerOutput=true&headerOutputName=h&strictHeaderCheck=true"] }
  - from: { uri: "direct:insert", steps: [to: { uri: "kamelet:insert-field-action", parameters: { field: b, value: "${header.v}" } }] }
  - from: { uri: "direct:drop", steps: [to: "kamelet:drop-field-action?field=a", to: "kamelet:drop-field-action?field=c"] }
  - from: { uri: "direct:hoist", steps: [to: "kamelet:hoist-field-action?field=w"] }
  - from: { uri: "direct:mask", steps: [to: "kamelet:mask-field-action?fields=a,b&replacement=0"] }
  - from: { uri: "direct:replace", steps: [to: "kamelet:replace-field-action?renames=a:x&disabled=b"] }
  - from: { uri: "direct:key", steps: [to: "kamelet:value-to-key-action?fields=a,c"] }
  - from: { uri: "direct:move", steps: [to: "kamelet:set-kafka-key-action?headerName=id&forceHeaderDeletion=true", setBody: { simple: "${header.CamelKafkaKey}/${header.id}" }] }
  - from:
      uri: direct:filter
      steps:
        - to: kamelet:is-tombstone-filter-action
        - to: { uri: "kamelet:simple-filter-action", parameters: { expression: "${header.skip} == 'yes'" } }
        - to: { uri: "kamelet:predicate-filter-action", parameters: { expression: "@.n > 1" } }
        - to: kamelet:header-matches-filter-action?headerName=kind&regex=a.*
        - to: kamelet:kafka-manual-commit-action
        - to: kamelet:throttle-action?messages=100
        - to: kamelet:drop-headers-action?pattern=k*
        - setBody: { simple: "${body}${header.kind}" }
        - to: mock:kept
tests:
  - name: extract gives JSON for a JSON message, unless it trims
    do:
      - { send: { to: direct:extract, body: '{"a":"x"}', headers: { Content-Type: application/json } }, expect: { body: '"x"' } }
      - { send: { to: direct:trim, body: '{"a":"x"}', headers: { Content-Type: application/json } }, expect: { body: x } }
      - { send: { to: direct:header, body: { a: 1 } }, expect: { body: { a: 1 }, headers: { h: 1 } } }
      - { send: { to: direct:header, body: { a: 1 }, headers: { h: 2 } }, expect: { body: 1, headers: { h: 2 } } }
      - { send: { to: direct:extract, body: "[1]" }, expect: { error: data } }
      - { send: { to: direct:extract, body: "{" }, expect: { error: data } }
  - name: insert adds a text to an object or a list, and never evaluates the message
    do:
      - { send: { to: direct:insert, body: '{"a":1.10}', headers: { v: 5 } }, expect: { body: '{"a":1.10,"b":"5"}' } }
      - { send: { to: direct:insert, body: [1], headers: { v: "${body}" } }, expect: { body: [1, "${body}"] } }
  - name: drop leaves what is no object
    do:
      - { send: { to: direct:drop, body: '{"a":1,"b":2,"c":3}' }, expect: { body: '{"b":2}' } }
      - { send: { to: direct:drop, body: "[1]" }, expect: { body: "[1]" } }
  - name: hoist wraps JSON or a text
    do:
      - { send: { to: direct:hoist, body: "[1]", headers: { Content-Type: application/json } }, expect: { body: '{"w":[1]}' } }
      - { send: { to: direct:hoist, body: hi }, expect: { body: '{"w":"hi"}', headers: { Content-Type: application/json } } }
  - name: mask keeps types, and fails rather than let a field through
    do:
      - { send: { to: direct:mask, body: '{"a":"pin","b":7,"c":7}' }, expect: { body: '{"a":"0","b":0,"c":7}' } }
      - { send: { to: direct:mask, body: '{"a":{"pin":1}}' }, expect: { error: data } }
  - name: replace renames and drops
    do:
      - { send: { to: direct:replace, body: '{"a":1,"b":2,"c":3}' }, expect: { body: '{"x":1,"c":3}' } }
      - { send: { to: direct:replace, body: '{"b":2}' }, expect: { body: "{}" } }
  - name: fields and headers become the key
    do:
      - { send: { to: direct:key, body: '{"a":1,"b":2,"c":3}' }, expect: { headers: { CamelKafkaKey: '{"a":1,"c":3}' } } }
      - { send: { to: direct:move, headers: { id: 7 } }, expect: { body: 7/ } }
  - name: Avro goes there and back
    do: [{ send: { to: direct:avro, body: { a: 33 } }, expect: { body: { a: 33 } } }]
    expect: { mocks: { avro: { bodies: [B], headers: { Content-Type: application/avro } } } }
  - name: each filter drops its messages
    do:
      - send: { to: direct:filter, body: "", headers: { kind: ab } }
      - send: { to: direct:filter, body: '{"n":2}', headers: { kind: ab, skip: "yes" } }
      - send: { to: direct:filter, body: '{"n":1}', headers: { kind: ab } }
      - send: { to: direct:filter, body: '{"n":3}', headers: { kind: b } }
      - send: { to: direct:filter, body: '{"n":4}', headers: { kind: ab } }
    expect: { mocks: { kept: { bodies: ['{"n":4}'] } } }
