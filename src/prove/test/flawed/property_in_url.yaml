# The cure must not leave the property behind.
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
        - setProperty: { name: item, simple: "${body[item]}" }
        - to: "sql:INSERT INTO orders VALUES (:#id, :#item)"  # doubled
        - toD: http://payments.invalid/charges?httpMethod=POST&item=${exchangeProperty.item}  # doubled
