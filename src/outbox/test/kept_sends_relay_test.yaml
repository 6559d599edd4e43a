# A relay of another table does not stand for the one that comes with kept sends, whatever its name.
inline: |
  - beans:
      - name: shop
        type: drom.sqlite
        properties:
          file: "{{test.dir}}/shop.db"
          init: CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, item TEXT NOT NULL)
          outbox: sends
      - name: other
        type: drom.sqlite
        properties: { file: "{{test.dir}}/other.db" }
  - route:
      from:
        uri: direct:store
        steps:
          - transacted:
              steps:
                - to: "sql:INSERT INTO orders (item) VALUES (:#item)?dataSource=#shop"
                - to: mock:broker?transacted=true
  - route:
      id: elsewhere
      from:
        uri: outbox:sends?dataSource=#other
        steps:
          - to: mock:elsewhere
  - route:
      id: table
      from:
        uri: outbox:sends?dataSource=#shop&table=elsewhere
        steps:
          - to: mock:elsewhere
tests:
  - name: kept sends arrive beside relays of equal name
    do:
      - send: { to: direct:store, body: { item: tea } }
      - advance: 1s
    expect:
      mocks: { broker: { count: 1 }, elsewhere: { count: 0 } }
      routes: { outbox-sends: { completed: 1 } }
