# yaml-language-server: $schema=../../docs/reference/routes.schema.json
- beans:
    - name: copy
      type: drom.jdbc
      properties:
        url: "{{copy.url}}"
        init: CREATE TABLE IF NOT EXISTS customers_copy (id bigint PRIMARY KEY, name text, email text)
    - name: inbox
      type: drom.sqlIdempotentRepository

- route:
    id: copy
    from:
      uri: debezium-postgres:customers
      parameters:
        databaseHostname: "{{source.host}}"
        databasePort: "{{source.port}}"
        databaseDbname: "{{source.database}}"
        databaseUser: "{{source.user}}"
        tableIncludeList: public.customers
        slotName: customers_copy
        publicationName: customers_copy
        # If the slot is lost, as after a failover, the copy is emptied and loaded again.
        snapshotMode: when_needed
        truncateBeforeLoad: true
        # Different rows can overtake each other. Write `commit` if the copy has foreign keys or further unique columns.
        ordering: key
      steps:
        - transacted:
            batch: 500
            steps:
              - idempotentConsumer:
                  header: eventId
                  idempotentRepository: inbox
                  steps:
                    - choice:
                        when:
                          - simple: ${header.CamelDebeziumOperation} == 't'
                            steps:
                              - to: sql:DELETE FROM customers_copy
                          - simple: ${header.CamelDebeziumOperation} == 'd'
                            steps:
                              - to: "sql:DELETE FROM customers_copy WHERE id = :#${header.CamelDebeziumKey[id]}"
                        otherwise:
                          steps:
                            - to: >-
                                sql:INSERT INTO customers_copy (id, name, email) VALUES (:#id, :#name, :#email)
                                ON CONFLICT (id) DO UPDATE SET name = excluded.name, email = excluded.email
