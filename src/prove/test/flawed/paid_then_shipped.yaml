# The cure must not ship an order whose charge is refused.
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
        - to: { uri: "http://payments.invalid/charges", variableReceive: charge }  # doubled
        - to: "sql:INSERT INTO orders VALUES (:#id, :#item)"  # doubled
        - to: http://depot.invalid/shipments  # doubled
