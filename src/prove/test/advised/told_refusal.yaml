# The caller gets 400, although the order is stored.
- beans:
    - name: shop
      type: drom.sqlite
      properties:
        file: shop.db
        init: CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, item TEXT)
- onException:
    exception: [java.lang.Exception]
    handled: { constant: true }
    steps:
      - setHeader: { name: CamelHttpResponseCode, constant: 400 }
- route:
    id: orders
    from:
      uri: platform-http:/orders
      steps:
        - unmarshal: { json: {} }
        - to: "sql:INSERT OR IGNORE INTO orders VALUES (:#id, :#item)"  # invented
