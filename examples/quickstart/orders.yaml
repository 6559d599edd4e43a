# yaml-language-server: $schema=../../docs/reference/routes.schema.json
# Orders come in over HTTP, are stored together with an event, and are shipped exactly once.
#   drom run . -D port=8080 -D data=./data

- beans:
    - name: shop                      # one SQLite file; PostgreSQL: type: drom.postgres, url: postgresql://...
      type: drom.sqlite
      properties:
        file: "{{data:./data}}/shop.db"
        init: |
          CREATE TABLE IF NOT EXISTS orders    (id INTEGER PRIMARY KEY, customer TEXT NOT NULL, item TEXT NOT NULL);
          CREATE TABLE IF NOT EXISTS shipments (order_id INTEGER NOT NULL, item TEXT NOT NULL);
    - name: inbox                     # remembers which events were handled, in the same database
      type: drom.sqlIdempotentRepository
      properties:
        dataSource: shop

# 1. POST /orders: the order and its event, both or neither.
- route:
    id: accept
    from:
      uri: platform-http:/orders
      parameters: { httpMethodRestrict: POST, consumes: application/json, produces: application/json }
      steps:
        - unmarshal: { json: {} }
        - choice:
            when:
              - simple: "${body[customer]} == null || ${body[item]} == null"
                steps:
                  - throwException: { exceptionType: data, message: "an order needs a customer and an item" }
        - transacted:
            batch: 64                 # requests that wait at the same moment share a commit
            steps:
              - to: "sql:INSERT INTO orders (customer, item) VALUES (:#customer, :#item) RETURNING id?outputType=SelectOne&outputHeader=orderId"
              - to: "outbox:orders?type=order.created&key=${header.orderId}"   # the event is the order's JSON
        - setHeader: { name: CamelHttpResponseCode, constant: 201 }
        - setBody: { json: { id: "${header.orderId}" } }
        - removeHeader: { name: orderId }

# 2. The relay: every committed event goes out, in order per key, until somebody has taken it.
- route:
    id: relay
    from:
      uri: outbox:orders
      steps:
        - to: direct:shipping
        # - to: kafka:orders?brokers=localhost:9092
        # - to: rabbitmq:orders?routingKey=order.created
        # - to: https://example.com/hooks/orders

# 3. Shipping: an event that comes twice ships once.
- route:
    id: shipping
    from:
      uri: direct:shipping
      steps:
        - unmarshal: { json: {} }
        - transacted:
            batch: 500
            steps:
              - idempotentConsumer:
                  simple: "${header[outbox.eventId]}"
                  idempotentRepository: inbox
                  steps:
                    - to: "sql:INSERT INTO shipments (order_id, item) VALUES (:#${header[outbox.key]}, :#item)"

# 4. Questions.
- route:
    id: show
    from:
      uri: platform-http:/orders/{id}
      parameters: { httpMethodRestrict: GET, produces: application/json }
      steps:
        - to: "sql:SELECT id, customer, item FROM orders WHERE id = :#id?outputType=SelectOne"
        - filter:
            simple: "${body} == null"
            steps:
              - setHeader: { name: CamelHttpResponseCode, constant: 404 }
              - setBody: { constant: '{"error": "no such order"}' }
- route:
    id: stats
    from:
      uri: platform-http:/stats
      parameters: { httpMethodRestrict: GET, produces: application/json }
      steps:
        - to:
            uri: sql
            parameters:
              outputType: SelectOne
              query: >-
                SELECT (SELECT count(*) FROM orders) AS orders,
                (SELECT count(*) FROM outbox_orders WHERE status <> 'sent') AS outbox_unsent,
                (SELECT count(*) FROM shipments) AS shipments,
                (SELECT count(*) FROM drom_inbox) AS inbox
