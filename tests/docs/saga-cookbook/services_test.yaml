routes: services.yaml
tests:
  - name: the charge gets the first message, also after a 503
    mocks:
      http://localhost:8081/flights/t1: { reply: { ref: F7 } }
      http://localhost:8082/charges: { failNext: 2, error: 503 }
    do:
      - send: { to: direct:book, body: { id: t1, total: 800 } }
    expect:
      sagas: { trip/t1: completed }
      mocks: { "http://localhost:8082/charges": { bodies: [{ id: t1, total: 800 }] } }
  - name: a declined card cancels the flight
    mocks:
      http://localhost:8082/charges: { status: 402 }
      http://localhost:8082/refunds/t2: { status: 204 }
    do:
      - send: { to: direct:book, body: { id: t2, total: 800 } }
    expect:
      sagas: { trip/t2: compensated }
      mocks: { "http://localhost:8081/flights/t2": { count: 2 }, "http://localhost:8082/refunds/t2": { count: 0 } }
