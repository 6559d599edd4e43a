- beans:
    - name: sagas
      type: drom.sqlSagaService
- route:
    from:
      uri: platform-http:/orders
      steps:
        - setHeader: { name: id, simple: "${exchangeId}" }
        - saga:
            name: order
            correlation: { header: id }
            steps:
              - sagaStep:
                  name: reserve
                  transacted: true
                  action: "sql:INSERT INTO work VALUES (:#id, 'reserve')"
                  compensation: "sql:DELETE FROM work WHERE id = :#id AND step = 'reserve'"
              - sagaStep:
                  name: charge
                  transacted: true
                  action: "sql:INSERT INTO work VALUES (:#id, 'charge')"
                  compensation: "sql:DELETE FROM work WHERE id = :#id AND step = 'charge'"
              - sagaStep:
                  name: ship
                  transacted: true
                  action: "sql:INSERT INTO work VALUES (:#id, 'ship')"
                  compensation: "sql:DELETE FROM work WHERE id = :#id AND step = 'ship'"
