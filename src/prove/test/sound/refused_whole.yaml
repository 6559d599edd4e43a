# A caller who gets 400 has had no effect.
- onException:
    exception: [java.net.ConnectException]
    handled: { constant: true }
    steps:
      - setHeader: { name: CamelHttpResponseCode, constant: 400 }
- route:
    id: orders
    from:
      uri: platform-http:/orders
      steps:
        - unmarshal: { json: {} }
        - to: http://payments.invalid/charges?idempotencyKey=${body[id]}
