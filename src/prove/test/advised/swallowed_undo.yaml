# The service is down for the second action, and the compensation of the first hides that it is down for it too.
- beans:
    - name: shop
      type: drom.sqlite
      properties:
        file: shop.db
        init: CREATE TABLE IF NOT EXISTS orders (id INTEGER, item TEXT)
    - { name: sagas, type: drom.sqlSagaService }
- route:
    id: orders
    suppressWarnings: shadowed-value
    from:
      uri: rabbitmq:shop?addresses=broker.invalid&queues=orders
      steps:
        - unmarshal: { json: {} }
        - saga:
            name: order
            correlation: { simple: "${body[id]}" }
            steps:
              - sagaStep: { name: flight, action: "http://trips.invalid/flights", compensation: "direct:cancel" }
              - sagaStep: { name: hotel, action: "http://trips.invalid/hotels", compensation: "http://hotels.invalid/cancel" }
- from:
    uri: direct:cancel
    steps:
      - doTry:
          steps:
            - to: http://trips.invalid/cancel  # lost
          doCatch: [{ exception: [java.lang.Exception], steps: [log: never mind] }]
