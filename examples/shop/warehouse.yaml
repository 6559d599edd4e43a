# The warehouse reserves stock and takes it back. Each POST is one transaction with its stored answer.

- beans:
    - name: warehouse
      type: drom.jdbc
      properties:
        url: "{{shop.database:jdbc:sqlite:}}warehouse"
        init: |
          CREATE TABLE IF NOT EXISTS stock (item text PRIMARY KEY, price integer, available integer CHECK (available >= 0));
          CREATE TABLE IF NOT EXISTS reservations (id text PRIMARY KEY, quantity integer, state text);
          INSERT INTO stock VALUES ('tea', 4, 100000), ('dates', 7, 100000), ('saddle', 250, 3) ON CONFLICT DO NOTHING;
    - name: keys
      type: drom.idempotencyKeys
      properties: { required: true, lease: 3s }

- rest:
    bindingMode: json
    idempotencyKeys: keys
    post:
      - path: /reservations             # 422 if the item is sold out, or the release came first
        steps:
          - to: "sql:INSERT INTO reservations VALUES (:#id, :#quantity, 'reserved')"
          - to:
              uri: "sql:UPDATE stock SET available = available - :#quantity WHERE item = :#item RETURNING price * :#quantity"
              parameters: { outputType: SelectOne, outputHeader: amount, failIfNoRow: true }
          - setBody: { simple: "${mapAdd(amount,${header.amount})}" }
      - path: /releases                 # the row of an unknown order keeps its late reservation out
        steps:
          - to: "sql:INSERT INTO reservations VALUES (:#id, 0, 'released') ON CONFLICT DO NOTHING"
          - to: "sql:UPDATE stock SET available = available + (SELECT quantity FROM reservations WHERE id = :#id) WHERE item = :#item"
          - to: "sql:UPDATE reservations SET quantity = 0, state = 'released' WHERE id = :#id"

- route:
    id: stock
    history: false
    from:
      uri: platform-http:/stock?httpMethodRestrict=GET
      steps:
        - to: "sql:SELECT * FROM stock ORDER BY price"
