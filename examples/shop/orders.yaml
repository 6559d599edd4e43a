# Orders runs a saga for each order, and announces the confirmed ones through its outbox.

- beans:
    - name: orders
      type: drom.jdbc
      properties:
        url: "{{shop.database:jdbc:sqlite:}}orders"
        init: |
          CREATE TABLE IF NOT EXISTS orders (id text PRIMARY KEY, customer text, item text, quantity integer, state text, at bigint);
          CREATE INDEX IF NOT EXISTS orders_at ON orders (at);
    - name: checkout
      type: drom.sqlSagaService
      properties: { dataSource: orders, lease: 3s, maxRetryDelay: 5s }
    - name: keys                        # no transaction stays open while the saga calls other services
      type: drom.idempotencyKeys
      properties: { dataSource: orders, required: true, transacted: false, lease: 3s }
    - name: payments                    # one breaker for charges and refunds
      type: drom.resilience
      properties:
        totalTimeout: "{{totalTimeout:5s}}"
        attemptTimeout: "{{attemptTimeout:1s}}"
        maxRetries: 2
        retryDelay: 200ms
        failureRatio: 0.5
        minimumThroughput: 5
        samplingDuration: 10s
        breakDuration: "{{breakDuration:15s}}"

- route:
    id: order
    from:
      uri: platform-http:/orders?httpMethodRestrict=POST&idempotencyKeys=keys
      steps:
        - to: json-validator:order.json
        - setProperty: { name: id, header: Idempotency-Key }
        - setBody:
            json: { id: "${exchangeProperty.id}", customer: "${body[customer]}", item: "${body[item]}", quantity: "${body[quantity]}" }
        - saga:
            name: order
            correlation: { exchangeProperty: id }
            steps:                      # each call carries its own key, such as SAGA/charge/undo
              - sagaStep:
                  name: place
                  transacted: true
                  action: "sql:INSERT INTO orders VALUES (:#id, :#customer, :#item, :#quantity, 'pending', :#${date:millis})?dataSource=orders"
                  compensation: "sql:UPDATE orders SET state = 'cancelled' WHERE id = :#id?dataSource=orders"
              - sagaStep:
                  name: reserve
                  action: "http://{{shop.warehouse:localhost:8082}}/reservations"
                  compensation: "http://{{shop.warehouse:localhost:8082}}/releases"
              - sagaStep:
                  name: charge
                  singleCall: false     # every failed charge gets a refund, also one that was never sent
                  suppressWarnings: shadowed-value   # the warehouse replies with the order and its amount
                  action: "http://{{shop.payments:localhost:8083}}/charges?resilience=payments"
                  compensation: "http://{{shop.payments:localhost:8083}}/refunds?resilience=payments"
              - sagaStep:
                  name: confirm
                  transacted: true      # the order, its event and the end of the saga are one commit
                  forwardOnly: true
                  steps:
                    - to: "sql:UPDATE orders SET state = 'confirmed' WHERE id = :#${body[id]}?dataSource=orders"
                    - to: "outbox:events?type=order.confirmed&key=${body[id]}&dataSource=orders"
        - setBody:
            json: { id: "${exchangeProperty.id}", saga: "${header.SagaStatus}" }
        - removeHeaders: { pattern: "*" }

- route:
    id: relay
    from:
      uri: outbox:events?dataSource=orders&lease=3s
      steps:
        - to: json-validator:event.json # an event that shipping cannot take is parked here
        - to: "{{publish}}"

- route:
    id: latest-orders
    history: false                      # the page asks twice a second
    from:
      uri: platform-http:/orders?httpMethodRestrict=GET
      steps:
        - to: >-
            sql:SELECT o.*, s.status AS saga, s.step, coalesce(e.last_error, s.last_error) AS reason FROM orders o
            LEFT JOIN drom_saga s ON s.name = 'order' AND s.correlation = o.id
            LEFT JOIN outbox_events e ON e.status = 'parked' AND e.key = o.id
            ORDER BY o.at DESC LIMIT 60?dataSource=orders
