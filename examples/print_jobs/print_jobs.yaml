# Accepts print jobs. A job is checked and completed with the customer's address; its large document
# stays in the database while only a ticket passes through the outbox. A second printer takes over
# when the first fails. The route `print` can run in another process on the same database.
#
#   drom run print_jobs.yaml
#   curl localhost:8080/jobs -H 'Content-Type: application/json' -d '{"customer": 1, "document": "Dear Ada"}'
- beans:
    - name: office
      type: drom.sqlite
      properties:
        file: "{{folder:.}}/office.db"
        init: |
          CREATE TABLE IF NOT EXISTS customers (id INTEGER PRIMARY KEY, address TEXT NOT NULL);
          INSERT OR IGNORE INTO customers VALUES (1, '12 Mill Lane')
    - name: documents
      type: drom.sqlClaimStore
      properties: { retention: 30d }

- route:
    id: accept
    from:
      uri: platform-http:/jobs?httpMethodRestrict=POST
      steps:
        - unmarshal: { json: {} }
        - validate:
            simple: "${body[customer]} != null && ${body[document]} != null"
            message: a job needs a customer and a document
        - enrich:
            constant: "sql:SELECT id AS customer, address FROM customers WHERE id = :#customer?outputType=SelectOne&failIfNoRow=true"
            aggregationStrategy: JsonMerge
        - transacted:
            steps:
              - claimCheck: { operation: Set, store: documents }
              - to: outbox:jobs
        - setBody: { constant: accepted }

- route:
    id: print
    from:
      uri: outbox:jobs
      steps:
        - claimCheck: { operation: Get, store: documents }
        - transform: { simple: "${body[address]}: ${body[document]}" }
        - loadBalance:
            failoverLoadBalancer: { inheritErrorHandler: false }
            steps:
              - to: "{{printer:file:printer}}"
              - to: "{{spare:file:spare}}"
