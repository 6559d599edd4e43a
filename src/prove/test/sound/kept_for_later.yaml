# The handler keeps the order, and 202 promises no more.
- beans:
    - name: shop
      type: drom.sqlite
      properties:
        file: shop.db
        init: CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, item TEXT)
- route:
    id: orders
    from:
      uri: platform-http:/orders
      steps:
        - unmarshal: { json: {} }
        - doTry:
            steps:
              - to: http://payments.invalid/charges?idempotencyKey=${body[id]}
            doCatch:
              - exception: [java.lang.Exception]
                steps:
                  - to: "sql:INSERT OR IGNORE INTO orders VALUES (:#id, :#item)"
                  - setHeader: { name: CamelHttpResponseCode, constant: 202 }
