# The routes of examples/quickstart that take and ship an order, without the log line.
- beans:
    - name: inbox
      type: drom.sqlIdempotentRepository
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
            @accepted@
            steps:
              - to: "sql:INSERT INTO orders (customer, item) VALUES (:#customer, :#item) RETURNING id?outputType=SelectOne&outputHeader=orderId"
              - to: "outbox:orders?type=order.created&key=${header.orderId}"
        - setHeader: { name: CamelHttpResponseCode, constant: 201 }
        - setBody: { json: { id: "${header.orderId}" } }
        - removeHeader: { name: orderId }
- route:
    id: relay
    from:
      uri: outbox:orders
      steps:
        - to: direct:shipping
- route:
    id: shipping
    from:
      uri: direct:shipping
      steps:
        - unmarshal: { json: {} }
        - transacted:
            @shipped@
            steps:
              - idempotentConsumer:
                  simple: "${header[outbox.eventId]}"
                  idempotentRepository: inbox
                  steps:
                    - to: "sql:INSERT INTO shipments (order_id, item) VALUES (:#${header[outbox.key]}, :#item)"
