# Work that waits: a library lends books over HTTP, and calls itself for its load.
- beans:
    - name: library
      type: drom.sqlite
      properties:
        file: library.db
        synchronous: "off"
        init: |
          CREATE TABLE loans (id INTEGER PRIMARY KEY, reader TEXT, title TEXT);
          CREATE TABLE letters (loan INTEGER, what TEXT);
    - { name: seen, type: drom.sqlIdempotentRepository }
    - { name: sagas, type: drom.sqlSagaService }
- route:
    id: readers
    from:
      uri: timer:readers?period=1&delay=0&repeatCount=12
      steps:
        - setBody: { constant: "{}" }
        - setBody: { jq: "[range(600)]" }
        - split:
            simple: "${body}"
            parallelProcessing: true
            steps:
              - setVariable: { name: reader, simple: "${body}" }
              - loop: { constant: 4, steps: [{ setBody: { constant: Emma } }, { to: "http://127.0.0.1:{{port}}/titles/7?shelf=a" }] }
              - setBody: { simple: '{"reader": "r${variable.reader}", "title": "Emma"}' }
              - setHeader: { name: Content-Type, constant: application/json }
              - choice:
                  when:
                    - { simple: "${variable.reader} < 480", steps: [{ to: "http://127.0.0.1:{{port}}/loans" }] }
                    - { simple: "${variable.reader} < 540", steps: [{ to: "http://127.0.0.1:{{port}}/returns" }] }
                  otherwise: { steps: [{ to: "http://127.0.0.1:{{port}}/orders" }] }
- route:
    from:
      uri: platform-http:/titles/{id}
      steps:
        - setBody: { simple: '{"id": ${header.id}, "shelf": "${header.shelf}"}' }
- route:
    from:
      uri: platform-http:/loans
      steps:
        - unmarshal: { json: {} }
        - transacted: { batch: 32 }
        - to: "sql:INSERT INTO loans (reader, title) VALUES (:#reader, :#title) RETURNING id, reader?outputType=SelectOne"
        - to: "outbox:letters?type=lent&key=${body[reader]}"
        - to: "outbox:statistics?key=${body[id]}"
- route:
    from:
      uri: platform-http:/returns
      steps:
        - unmarshal: { json: {} }
        - transacted: {}
        - to: "sql:UPDATE loans SET title = :#title WHERE id = 1"
        - to: "outbox:statistics?key=${body[reader]}"
- route:
    from:
      uri: platform-http:/orders
      steps:
        - saga:
            name: purchase
            correlation: { simple: "${exchangeId}" }
            steps:
              - sagaStep: { name: ask, transacted: true, action: "sql:INSERT INTO letters VALUES (0, 'ask')" }
              - sagaStep: { name: pay, transacted: true, action: "sql:INSERT INTO letters VALUES (0, 'pay')" }
- route:
    from:
      uri: outbox:letters
      steps:
        - unmarshal: { json: {} }
        - transacted: { batch: 200 }
        - idempotentConsumer:
            header: outbox.eventId
            idempotentRepository: seen
            steps: [{ to: "sql:INSERT INTO letters VALUES (:#id, :#${header[outbox.type]})" }]
- route:
    from:
      uri: outbox:statistics
      steps:
        # The client's own broker, inside the process.
        - to: kafka:statistics?brokers=127.0.0.1:{{port}}&additionalProperties.test.mock.num.brokers=1
