inline: |
  - beans:
      - name: shop
        type: drom.sqlite
        properties:
          file: "{{test.dir}}/shop.db"
          init: >-
            CREATE TABLE IF NOT EXISTS outboxevent (seq INTEGER PRIMARY KEY AUTOINCREMENT, id TEXT NOT NULL,
            aggregatetype TEXT NOT NULL, aggregateid TEXT NOT NULL, type TEXT NOT NULL, payload TEXT, tenant TEXT);
            CREATE TABLE IF NOT EXISTS OutboxMessages (Id INTEGER PRIMARY KEY AUTOINCREMENT, EventType TEXT NOT NULL,
            Payload TEXT NOT NULL, CreatedAt TEXT NOT NULL DEFAULT CURRENT_TIMESTAMP, ProcessedAt TEXT);
  - route:
      id: write_event
      from:
        uri: direct:write_event
        steps:
          - to: "sql:INSERT INTO outboxevent (id, aggregatetype, aggregateid, type, payload, tenant) VALUES ('e1', 'order', '42', 'OrderCreated', :#${body}, 't1')"
  - route:
      id: write_messages
      from:
        uri: direct:write_messages
        steps:
          - to: "sql:INSERT INTO OutboxMessages (EventType, Payload) VALUES ('OrderPlaced', 'p1'), ('OrderPlaced', 'p2')"
  - route:
      id: debezium
      from:
        uri: outbox:events
        parameters:
          format: debezium
          table: outboxevent
          route.topic.replacement: "events.${routedByValue}"
          table.fields.additional.placement: "type:header:eventType,tenant:envelope"
          table.expand.json.payload: true
        steps:
          - setHeader: { name: topic, simple: "${header.outbox.topic}" }
          - to: mock:events
  - route:
      id: classic
      from:
        uri: outbox:classic
        parameters:
          format: mapped
          table: OutboxMessages
          idColumn: Id
          typeColumn: EventType
          payloadColumn: Payload
          createdColumn: CreatedAt
          sentColumn: ProcessedAt
        steps:
          - to: mock:classic
  - route:
      id: left
      from:
        uri: direct:left
        steps:
          - to: "sql:SELECT (SELECT count(*) FROM outboxevent) AS events, (SELECT count(*) FROM OutboxMessages WHERE ProcessedAt IS NULL) AS due, (SELECT count(*) FROM drom_trouble) AS trouble"
tests:
  - name: a row of Debezium's table goes out in Debezium's shape and is deleted
    do:
      - send: { to: direct:write_event, body: '{"n": 1}' }
      - advance: 2s
      - send: { to: direct:left }
        expect: { body: [{ events: 0, due: 0, trouble: 0 }] }
    expect:
      mocks: { events: { count: 1, bodies: [{ payload: { n: 1 }, tenant: t1 }], headers: { id: e1, eventType: OrderCreated, topic: events.order } } }
  - name: a row of the classic table goes out and is marked
    do:
      - send: { to: direct:write_messages }
      - advance: 2s
      - send: { to: direct:left }
        expect: { body: [{ events: 0, due: 0, trouble: 0 }] }
    expect:
      mocks: { classic: { count: 2, bodies: [p1, p2] } }
