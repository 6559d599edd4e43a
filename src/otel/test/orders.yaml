# An order passes HTTP, an outbox, a Redis stream and a saga. The properties `relay` and `redis` start its later parts.
- beans:
    - name: db
      type: drom.sqlite
      properties:
        file: "{{data}}/orders.db"
        init: create table if not exists orders (id text, card text); create table if not exists stock (id text)
    - { name: sagas, type: drom.sqlSagaService, properties: { dataSource: db } }
- route:
    id: accept
    from:
      uri: platform-http:/orders/{id}
      steps:
        - transacted:
            steps:
              - to: "sql:insert into orders values (:#id, :#${body})"
              - to: "outbox:orders?type=created&key=${header.id}"
        - log: "accepted ${header.id}"
        - removeHeaders: "*"
- route:
    id: relay
    from:
      uri: outbox:orders
      steps:
        - to: "redis:{{redis}}?command=XADD&key=orders"
    autoStartup: "{{relay}}"
- route:
    id: fulfil
    from:
      uri: "redis:{{redis}}?command=XREADGROUP&key=orders&group=stock&autoOffsetReset=earliest"
      steps:
        - setHeader: { name: order, simple: "${header[redis.messageKey]}" }
        - saga:
            name: order
            correlation: { header: order }
            steps:
              - sagaStep: { name: reserve, action: "sql:insert into stock values (:#order)" }
              - sagaWait: { name: packed, timeout: 1h }
              - sagaStep: { name: ship, action: "{{peer}}/ship?httpMethod=POST" }
        - log: "order ${header.order} waits"
- route:
    id: packed
    from:
      uri: platform-http:/packed/{id}
      steps:
        - to: "saga:signal?name=order&event=packed&correlation=${header.id}"
