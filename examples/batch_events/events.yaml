# Events arrive singly from a broker and are stored in batches, one statement for each.
#   drom run examples/batch_events/events.yaml -D port=8080 -D data=./data
#   curl localhost:8080/events -H 'Content-Type: application/json' -d '[{"id": 1}, {"id": 2}]'
# It expects RabbitMQ on localhost. For Kafka: -D 'queue=kafka:events?brokers=localhost:9092&groupId=store'
#
# An event is acknowledged when its batch is stored. After a crash the open batch comes again.

- beans:
    - name: store
      type: drom.sqlite
      properties:
        file: "{{data:./data}}/events.db"
        init: CREATE TABLE IF NOT EXISTS events (id INTEGER NOT NULL UNIQUE, document TEXT NOT NULL)

- route:
    id: accept
    from:
      uri: platform-http:/events
      parameters: { httpMethodRestrict: POST }
      steps:
        - unmarshal: { json: {} }
        - split:
            simple: "${body}"
            steps:
              - marshal: { json: {} }
              - to: { uri: "{{queue}}", pattern: InOnly }
        - setBody: { constant: accepted }

- route:
    id: store
    from:
      uri: "{{queue}}"
      steps:
        - unmarshal: { json: {} }
        - aggregate:
            correlationExpression: { constant: all }
            aggregationStrategy: GroupedBody
            completionSize: "{{size:100}}"
            maxGroupAge: "{{age:1s}}"
            steps:
              - marshal: { json: {} }
              - convertBodyTo: String
              # Skips an event that comes twice, and one without an id, which would fail its whole batch.
              - to: "sql:INSERT OR IGNORE INTO events SELECT value ->> 'id', value FROM json_each(:#${body})"
              - log: "stored a batch of ${exchangeProperty.CamelAggregatedSize}"
