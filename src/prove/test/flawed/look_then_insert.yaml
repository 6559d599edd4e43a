# Two processes find no row, and both insert it.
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
        - to: "sql:SELECT count(*) FROM orders WHERE id = :#id?outputType=SelectOne&outputHeader=known"
        - filter:
            simple: "${header.known} == 0"
            steps:
              - to: "sql:INSERT INTO orders VALUES (:#id, :#item)"  # doubled
