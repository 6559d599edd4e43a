# What the commands of the page watch.
- beans:
    - name: shop
      type: drom.sqlite
      properties: { file: shop.db }
- route:
    id: relay
    from:
      uri: outbox:orders
      steps:
        - to: log:sent
- route:
    id: hello
    from:
      uri: platform-http:/hello
      steps:
        - setBody: { constant: hello }
