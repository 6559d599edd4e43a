# The outbox is atomic, but the message comes twice.
- beans:
    - name: shop
      type: drom.sqlite
      properties:
        file: shop.db
        init: CREATE TABLE IF NOT EXISTS orders (id INTEGER, item TEXT)
- route:
    id: orders
    from:
      uri: rabbitmq:shop?addresses=broker.invalid&queues=orders
      steps:
        - unmarshal: { json: {} }
        - transacted:
            steps:
              - to: "sql:INSERT INTO orders VALUES (:#id, :#item)"  # doubled
              - to: outbox:accepted
- route:
    id: relay
    from:
      uri: outbox:accepted
      steps:
        - to: kafka:accepted?brokers=broker.invalid:9092
