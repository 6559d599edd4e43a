failOnWarning: true
inline: |
  - route:
      id: orders
      from:
        uri: platform-http:/orders
        steps:
          - to: http://shop.example.com/orders
          - setBody: { simple: "${header.CamelHttpResponseCode} ${header.Location}" }
  - route:
      id: returned
      from:
        uri: platform-http:/returned
        steps:
          - to: http://shop.example.com/orders?returnHeaders=*
          - setBody: { constant: lost }
tests:
  - name: steps read the status of a mocked call, and the answer does not have it
    mocks:
      "http://shop.example.com/orders": { status: 204, reply: "", headers: { Location: /7 } }
    do:
      - send: { route: orders, body: a }
        expect: { body: 204 /7 }
      - send: { route: returned, body: a }
        expect: { warning: E0807 }
