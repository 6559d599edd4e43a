# The rows of a polled query, as messages of their own and as one list.
inline: |
  - beans:
      - name: db
        type: drom.sqlite
        properties:
          file: "{{test.dir}}/db"
          init: >
            CREATE TABLE listed (id INTEGER, done INTEGER); INSERT INTO listed VALUES (1, 0), (2, 0), (3, 0);
            CREATE TABLE staged (id INTEGER); INSERT INTO staged VALUES (1), (2)
  - from:
      uri: "sql:SELECT 1 AS id, 'tea' AS item?outputType=SelectList&repeatCount=1"
      steps:
        - split: { simple: "${body}", steps: [to: "mock:row"] }
        - split: { simple: "${body}", steps: [setBody: { simple: "${body.key}" }, to: "mock:columns"] }
        - to: seda:later
  - from: { uri: "seda:later", steps: [split: { simple: "${body}", steps: [to: "mock:later"] }] }
  - from:
      uri: "sql:SELECT 'k' AS key, 'v' AS value?repeatCount=1"
      steps: [split: { simple: "${body}", steps: [setBody: { simple: "${body[value]}" }, to: "mock:value"] }]
  - from:
      uri: direct:poll
      steps:
        - poll: { uri: "sql:SELECT 2 AS id, 'cake' AS item", timeout: 0 }
        - split: { simple: "${body}", steps: [to: "mock:polled"] }
  - route:
      errorHandler: { deadLetterChannel: { deadLetterUri: "mock:dead" } }
      from:
        uri: "sql:SELECT id FROM listed WHERE done = 0"
        parameters: { useIterator: false, onConsume: "UPDATE listed SET done = 1 WHERE id = :#id" }
        steps:
          - split:
              simple: "${body}"
              stopOnException: true
              steps: [validate: { simple: "${body[id]} != 2" }, to: "mock:listed"]
  - from:
      uri: "sql:SELECT id FROM staged?onConsumeBatchComplete=DELETE FROM staged"
      steps: [to: "mock:staged"]
tests:
  - name: a split leaves a row whole, unless its steps read the entries
    do: [advance: 2s, send: { to: direct:poll }]
    expect:
      mocks:
        row: { bodies: [{ id: 1, item: tea }] }
        later: { bodies: [{ id: 1, item: tea }] }
        polled: { bodies: [{ id: 2, item: cake }] }
        columns: { bodies: [id, item] }
        value: { bodies: [v] }
  - name: onConsume marks each row of a list, after each was handled or became a dead letter
    do: [advance: 5s]
    expect: { mocks: { listed: { bodies: [{ id: 1 }, { id: 3 }] }, dead: { bodies: [{ id: 2 }] } } }
  - name: onConsumeBatchComplete does not remove a row that has failed
    mocks: { staged: { failNext: 1, error: transient } }
    do: [advance: 5s]
    expect: { mocks: { staged: { bodies: [{ id: 2 }, { id: 1 }, { id: 2 }] } } }
