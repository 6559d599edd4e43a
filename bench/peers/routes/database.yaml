- beans:
    - name: shop
      type: drom.@type@
      properties:
        @place@
        init: |
          CREATE TABLE orders (id @id@ PRIMARY KEY, customer TEXT NOT NULL, item TEXT NOT NULL);
          CREATE TABLE shipments (order_id INTEGER NOT NULL, item TEXT NOT NULL);
          CREATE TABLE work (id TEXT NOT NULL, step TEXT NOT NULL);
