routes: import-csv.yaml
properties: { data: "{{test.dir}}" }
tests:
  - name: a short row is set aside, and a second import changes nothing
    do:
      - send: { route: import, headers: { CamelFileName: a.csv }, body: "sku,amount\nmilk\ntea,5\n" }
      - send: { route: import, headers: { CamelFileName: a.csv }, body: "sku,amount\nmilk\ntea,5\n" }
    expect:
      sql:
        - { query: SELECT * FROM stock, rows: [[tea, 5]] }
        - { query: SELECT data FROM rejects, rows: ['{"sku":"milk"}'] }
  - name: a surplus field fails the file
    do:
      - send: { route: import, headers: { CamelFileName: a.csv }, body: "sku,amount\ntea,5,6\n" }
        expect: { error: data }
  - name: a file without a header fails
    do:
      - send: { route: import, headers: { CamelFileName: a.csv }, body: "tea,5\n" }
        expect: { error: data }
      - send: { route: import, headers: { CamelFileName: b.csv }, body: "tea,5\nrice,6\n" }
        expect: { error: data }
  - name: 1.000 is not stored as 1, and the key of a reject is short
    do:
      - send: { route: import, headers: { CamelFileName: a.csv }, body: "sku,amount\ntea,1.000\nrice,6\n" }
    expect:
      sql:
        - { query: SELECT * FROM stock, rows: [[rice, 6]] }
        - { query: SELECT length(hash) FROM rejects, rows: [64] }
        - { query: "SELECT name FROM pragma_table_info('rejects') WHERE pk > 0 ORDER BY pk", rows: [file, hash] }
  - name: a renamed column fails the file, and the next file is counted anew
    do:
      - send: { route: import, headers: { CamelFileName: a.csv }, body: "sku,quantity\ntea,5\nrice,6\n" }
        expect: { error: data }
      - send: { route: import, headers: { CamelFileName: b.csv }, body: "sku,amount\ntea,5\n" }
    expect:
      log: ["a.csv: 2 of 2 rows are rejects", no row has a valid sku and amount, "b.csv: 0 of 1 rows are rejects"]
      sql: [{ query: SELECT * FROM stock, rows: [[tea, 5]] }]
  - name: the log counts the rows that a check or the database rejects, also equal ones
    do:
      - send: { route: import, headers: { CamelFileName: a.csv }, body: "sku,amount\nmilk,many\nmilk,many\n,1\ntea,5\n" }
    expect:
      log: ["a.csv: 3 of 4 rows are rejects"]
  - name: the header can have capitals
    do:
      - send: { route: import, headers: { CamelFileName: a.csv }, body: "SKU,Amount\ntea,5\n" }
    expect:
      sql: [{ query: SELECT * FROM stock, rows: [[tea, 5]] }]
