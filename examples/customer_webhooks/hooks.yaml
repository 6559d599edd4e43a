# yaml-language-server: $schema=../../docs/reference/routes.schema.json
# Webhooks for customers, who add their own endpoints.
#   drom run . -D private=true     # private: endpoints can be on this machine

- beans:
    - name: shop
      type: drom.sqlite
      properties:
        file: "{{data:./data}}/shop.db"
        init: CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, customer TEXT NOT NULL, item TEXT NOT NULL)
    - name: hooks                     # its endpoints are the rows of drom_hooks_endpoints
      type: drom.webhooks
      properties:
        portalUrl: "{{address}}/webhooks"
        environment: "{{environment}}"  # a copy of the database in another environment sends nothing
        eventTypes: event-types.json
        outbox: notices
        allowPrivateAddresses: "{{private:false}}"
        encryptionKey: "{{?encryption.key}}"
    - name: application
      type: drom.apiKeys
      properties: { credentials: ["application:{{api.key}}"] }
    - name: keys                      # lets a client repeat an order, with the same Idempotency-Key
      type: drom.idempotencyKeys

# 1. An order and its event are one commit. Your application can insert the event itself instead.
- route:
    id: order
    from:
      uri: platform-http:/customers/{customer}/orders
      parameters: { httpMethodRestrict: POST, login: application, idempotencyKeys: keys }
      steps:
        - unmarshal: { json: {} }
        - validate: { simple: "${body[item]} != null", message: an order needs an item }
        - setHeader: { name: customer, simple: "${header.customer}" }   # a parameter of the path is not stored
        - transacted:
            steps:
              - to: "sql:INSERT INTO orders (customer, item) VALUES (:#${header.customer}, :#${body[item]}) RETURNING id, item?outputType=SelectOne"
              - to: "outbox:events?type=order.created&key=${body[id]}&headers=customer"

# 2. Each event goes to the endpoints of its customer. fairBy: one customer's burst does not delay the others.
- route:
    id: publish
    from:
      uri: outbox:events?fairBy=customer
      steps:
        - to: customer-webhooks:hooks

# 3. The API for your application, and the page for your customers, whose links the API makes.
- route:
    id: api
    from:
      uri: platform-http:/api?matchOnUriPrefix=true&login=application
      steps:
        - to: customer-webhooks:hooks?operation=api
- route:
    id: portal
    from:
      uri: platform-http:/webhooks?matchOnUriPrefix=true
      steps:
        - to: customer-webhooks:hooks?operation=portal

# 4. An endpoint was disabled. Tell its customer here.
- route:
    id: notices
    from:
      uri: outbox:notices
      steps:
        - log: "disabled: ${body}"
