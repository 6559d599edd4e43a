# The routes of compose.yaml. An order and its event commit together in PostgreSQL, the relay writes the event to Kafka,
# and a consumer ships each order once.

- beans:
    - name: shop
      type: drom.postgres
      properties:
        url: "{{env:DATABASE_URL}}"
        password: "{{env:DATABASE_PASSWORD}}"
        init: |
          CREATE TABLE IF NOT EXISTS orders (id BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY, customer TEXT NOT NULL, item TEXT NOT NULL);
          CREATE TABLE IF NOT EXISTS shipments (order_id BIGINT NOT NULL, item TEXT NOT NULL);
    - name: inbox
      type: drom.sqlIdempotentRepository
      properties: { dataSource: shop }
    - name: cluster
      type: drom.kafka
      properties: { brokers: "{{env:KAFKA_BROKERS}}", autoOffsetReset: earliest }

- route:
    id: accept
    from:
      uri: platform-http:/orders
      parameters: { httpMethodRestrict: POST, consumes: application/json, produces: application/json }
      steps:
        - unmarshal: { json: {} }
        - validate: { simple: "${body[customer]} != null && ${body[item]} != null" }
        - transacted:
            steps:
              - to: "sql:INSERT INTO orders (customer, item) VALUES (:#customer, :#item) RETURNING id?outputType=SelectOne&outputHeader=orderId"
              - setBody: { json: { id: "${header.orderId}", customer: "${body[customer]}", item: "${body[item]}" } }
              - to: "outbox:orders?type=order.created&key=${header.orderId}"
        - setHeader: { name: CamelHttpResponseCode, constant: 201 }
        - removeHeader: { name: orderId }

- route:
    id: relay
    from:
      uri: outbox:orders
      steps:
        - to: kafka:orders?connectionFactory=cluster

- route:
    id: shipping
    from:
      uri: kafka:orders
      parameters: { connectionFactory: cluster, groupId: shipping }
      steps:
        - unmarshal: { json: {} }
        - transacted:
            steps:
              - idempotentConsumer:
                  simple: "${body[id]}"
                  idempotentRepository: inbox
                  steps:
                    - to: "sql:INSERT INTO shipments (order_id, item) VALUES (:#id, :#item)"

- route:
    id: shipments
    from:
      uri: platform-http:/shipments
      parameters: { httpMethodRestrict: GET, produces: application/json }
      steps:
        - to: "sql:SELECT order_id, item FROM shipments ORDER BY order_id DESC LIMIT 100"
