# yaml-language-server: $schema=../../docs/reference/routes.schema.json
# Payments come in over HTTP and are told to a subscriber as signed webhooks (Standard Webhooks).
#   drom run .                    # tells the receiver at the end of this file
#   HOOK_SECRET=whsec_... drom run . -D hook=https://example.com/hooks/payments
#
# The payment and its event are one commit, so neither exists without the other. The relay sends each event until the
# subscriber has taken it: with the same webhook-id at every attempt, in order per account, with growing waits, and with
# Retry-After honoured. An event that keeps failing is parked: `drom outbox` shows it and sends it again.

- beans:
    - name: ledger
      type: drom.sqlite
      properties:
        file: "{{data:./data}}/ledger.db"
        init: |
          CREATE TABLE IF NOT EXISTS payments (
            id TEXT PRIMARY KEY, account TEXT NOT NULL, cents INTEGER NOT NULL CHECK (cents > 0));
          CREATE TABLE IF NOT EXISTS received (payment TEXT NOT NULL, cents INTEGER NOT NULL);

# 1. POST /payments {"id": "p-1", "account": "a-7", "cents": 250}: once per id, however often it is sent.
- route:
    id: pay
    from:
      uri: platform-http:/payments
      parameters: { httpMethodRestrict: POST, consumes: application/json, produces: application/json }
      steps:
        - unmarshal: { json: {} }
        - choice:
            when:
              - simple: "${body[id]} == null || ${body[account]} == null || ${body[cents]} == null"
                steps:
                  - throwException: { exceptionType: data, message: "a payment needs id, account and cents" }
        - setHeader: { name: account, simple: "${body[account]}" }
        - transacted:
            batch: 64                 # requests that wait at the same moment share a commit
            steps:
              - to: "sql:INSERT INTO payments (id, account, cents) VALUES (:#id, :#account, :#cents) ON CONFLICT (id) DO NOTHING RETURNING id?outputType=SelectOne&outputHeader=stored"
              - filter:
                  simple: "${header.stored} != null"
                  steps:
                    - to: "outbox:payments?type=payment.created&key=${header.account}&headers=content-type"
        - setHeader: { name: CamelHttpResponseCode, constant: 202 }
        - setBody: { constant: '{"status": "accepted"}' }

# 2. The relay: every committed event becomes a signed POST, at least once.
- route:
    id: tell
    from:
      uri: outbox:payments
      parameters:
        initialDelay: "{{hook.initialDelay:1s}}"
        maxDelay: "{{hook.maxDelay:5m}}"
        maximumAttempts: 20
        failurePolicy: park
      steps:
        - to:
            # Only the default URL may be on this machine. For another private one, add -D hook.private=true.
            uri: "webhook:{{hook:http://127.0.0.1:{{drom.http.port:8080}}/receiver?allowPrivateAddresses=true}}"
            parameters:
              secret: "{{hook.secret}}"
              allowPrivateAddresses: "{{?hook.private}}"

# 3. How far it has got.
- route:
    id: stats
    from:
      uri: platform-http:/stats
      parameters: { httpMethodRestrict: GET, produces: application/json }
      steps:
        - to:
            uri: sql
            parameters:
              outputType: SelectOne
              query: >-
                SELECT (SELECT count(*) FROM payments) AS payments,
                (SELECT count(*) FROM outbox_payments WHERE status = 'due') AS due,
                (SELECT count(*) FROM outbox_payments WHERE status = 'sent') AS sent

# 4. A subscriber, so that there is something to see. Yours is another service: delete the rest of this file then.
- beans:
    - name: signature                 # answers 401 unless the request is signed with the secret, and recent
      type: drom.webhookSignature
      properties: { secret: "{{hook.secret}}" }
    - name: inbox                     # remembers the ids, because a webhook can come twice
      type: drom.sqlIdempotentRepository
- route:
    id: receiver
    from:
      uri: platform-http:/receiver
      parameters: { httpMethodRestrict: POST, login: signature }
      steps:
        - unmarshal: { json: {} }
        - transacted:
            batch: 64
            steps:
              - idempotentConsumer:
                  simple: "${header.CamelLogin[id]}"
                  idempotentRepository: inbox
                  steps:
                    - to: "sql:INSERT INTO received (payment, cents) VALUES (:#${body[id]}, :#${body[cents]})"
        - setBody: { constant: "" }
- route:
    id: received
    from:
      uri: platform-http:/received
      parameters: { httpMethodRestrict: GET, produces: application/json }
      steps:
        - to: "sql:SELECT payment, cents FROM received ORDER BY rowid"
