# Behind an outbox, the booking could come after its cancellation.
- beans: [{ name: sagas, type: drom.memorySagaService }]
- route:
    id: orders
    from:
      uri: rabbitmq:shop?addresses=broker.invalid&queues=orders
      steps:
        - unmarshal: { json: {} }
        - saga:
            steps:
              - sagaStep: { action: "direct:book", compensation: "http://trips.invalid/bookings/7?httpMethod=DELETE" }
              - sagaStep: { action: "http://trips.invalid/check?httpMethod=GET" }
- from:
    uri: direct:book
    steps:
      - wireTap: http://trips.invalid/bookings/7?httpMethod=PUT  # lost
