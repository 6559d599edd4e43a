# What the proof begins with: the rows that place_order() commits.
tests:
  - name: an order is shipped once
    do:
      - sql: |
          INSERT INTO orders (id, item) VALUES (1, 'tea');
          INSERT INTO outbox_orders (key, type, payload) VALUES ('1', 'order.placed', '{"id": 1, "item": "tea"}')
