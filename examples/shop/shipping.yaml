# Shipping sends a parcel for each confirmed order. Its table has no unique key: the inbox alone stops duplicates.

- beans:
    - name: shipping
      type: drom.jdbc
      properties:
        url: "{{shop.database:jdbc:sqlite:}}shipping"
        init: |
          CREATE TABLE IF NOT EXISTS shipments (id text, item text, quantity integer, at bigint);
          CREATE INDEX IF NOT EXISTS shipments_at ON shipments (at);
    - name: inbox
      type: drom.sqlIdempotentRepository
      properties: { dataSource: shipping }

- route:
    id: ship
    from:
      uri: "{{subscribe}}"
      steps:
        - unmarshal: { json: {} }
        - transacted:
            steps:
              - idempotentConsumer:
                  header: eventId
                  idempotentRepository: inbox
                  steps:
                    - to: "sql:INSERT INTO shipments VALUES (:#id, :#item, :#quantity, :#${date:millis})?dataSource=shipping"

- route:
    id: latest-shipments
    history: false
    from:
      uri: platform-http:/shipments?httpMethodRestrict=GET
      steps:
        - to: "sql:SELECT id FROM shipments ORDER BY at DESC LIMIT 1000?dataSource=shipping"
