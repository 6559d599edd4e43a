# The repeat leaves the right balances in the wrong rows.
- beans:
    - name: bank
      type: drom.sqlite
      properties:
        file: bank.db
        init: CREATE TABLE IF NOT EXISTS accounts (id INTEGER PRIMARY KEY, balance); INSERT OR IGNORE INTO accounts VALUES (1, 21), (2, 0)
- route:
    id: orders
    from:
      uri: rabbitmq:shop?addresses=broker.invalid&queues=orders
      steps:
        - unmarshal: { json: {} }
        - transacted:
            steps:
              - to: "sql:UPDATE accounts SET balance = balance - :#id WHERE id = 1"  # doubled
              - to: "sql:UPDATE accounts SET balance = balance + :#id WHERE id = 2"
