# Orders come in over HTTP, go through RabbitMQ, and are stored exactly once.
#   drom run examples/rabbitmq_orders/orders.yaml -D port=8080 -D data=./data -D broker=localhost:5672

- beans:
    - name: broker
      type: drom.rabbitmq
      properties:
        addresses: "{{broker:localhost}}"       # several, separated by commas: tried in this order
        username: "{{env:RABBITMQ_USER:guest}}"
        password: "{{env:RABBITMQ_PASSWORD:guest}}"
    - name: shop
      type: drom.sqlite
      properties:
        file: "{{data:./data}}/shop.db"
        init: CREATE TABLE IF NOT EXISTS orders (id TEXT PRIMARY KEY, item TEXT NOT NULL)
    - name: inbox                               # remembers which messages were handled
      type: drom.sqlIdempotentRepository
      properties:
        dataSource: shop

# 1. POST /orders: accepted means that the broker has confirmed it and that it has reached a queue.
- route:
    id: accept
    from:
      uri: platform-http:/orders
      parameters: { httpMethodRestrict: POST }
      steps:
        - setProperty: { name: order, expression: { jsonpath: "$.id" } }
        - to:
            uri: rabbitmq:shop
            pattern: InOnly                     # no reply is wanted: the sender of the HTTP request waits, not for the receiver
            parameters:
              exchangeType: topic
              autoDeclareProducer: true
              queues: orders.new                # declared here as well, so that no order is unroutable
              arg.queue.x-queue-type: quorum
              deadLetterExchange: orders.dead
              deadLetterQueue: orders.dead
              deadLetterRoutingKey: order
              routingKey: order.created
              messageId: "${exchangeProperty.order}"
              type: order.created
        - setHeader: { name: CamelHttpResponseCode, constant: 202 }
        - setBody: { constant: accepted }

# 2. Storing: acknowledged after the commit. What comes twice is stored once; what can never work goes to orders.dead.
- route:
    id: store
    from:
      uri: rabbitmq:shop
      parameters:
        exchangeType: topic
        queues: orders.new
        routingKey: order.created
        arg.queue.x-queue-type: quorum
        deadLetterExchange: orders.dead
        deadLetterQueue: orders.dead
        deadLetterRoutingKey: order
        requeueDelay: 200ms
      steps:
        - unmarshal: { json: {} }
        - transacted:
            batch: 100
            steps:
              - idempotentConsumer:
                  simple: "${header[rabbitmq.messageId]}"
                  idempotentRepository: inbox
                  steps:
                    - to: "sql:INSERT INTO orders (id, item) VALUES (:#${body[id]}, :#${body[item]})"
