# Imports CSV files of any size in constant memory. A file commits whole or not at all.
#   drom run examples/csv_import
#   printf 'sku;name\n1;tea\n' > items.csv && mv items.csv inbox/
- beans:
    - name: shop
      type: drom.sqlite
      properties:
        file: "{{data:.}}/shop.db"
        init: CREATE TABLE IF NOT EXISTS items (sku TEXT PRIMARY KEY, name TEXT NOT NULL)
- route:
    id: import
    from:
      uri: "file:{{data:.}}/inbox"
      parameters: { move: done, moveFailed: failed, initialDelay: 0 }
      steps:
        - unmarshal:
            csv: { useMaps: true, lazyLoad: true }
        - transacted:
            steps:
              - split:
                  simple: ${body}
                  streaming: true
                  steps:
                    # A crash between the commit and the move brings the file again.
                    - to: "sql:INSERT OR REPLACE INTO items VALUES (:#sku, :#name)"
        - log: imported ${file:name}
