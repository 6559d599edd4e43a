# Books a trip as a saga: flight, hotel, payment. If one fails, the reservations are cancelled.
#   drom run examples/booking/booking.yaml
#   curl -i localhost:8080/trips -H 'Content-Type: application/json' -d '{"customer": "ada", "card": "visa"}'
#   curl localhost:8080/reservations
#
# The card "offline" makes the payment fail, and three failures in a row open the breaker. A customer's
# fourth request within an hour gets 429. The sagas are in memory: a crash leaves reservations standing.

- beans:
    - name: agency
      type: drom.sqlite
      properties:
        file: "{{data:./data}}/agency.db"
        init: CREATE TABLE IF NOT EXISTS reservations (trip TEXT, kind TEXT, state TEXT, PRIMARY KEY (trip, kind))

- route:
    id: book
    from:
      uri: platform-http:/trips?httpMethodRestrict=POST
      steps:
        - unmarshal: { json: {} }
        - throttle:
            constant: 3
            timePeriodMillis: 1h
            correlationExpression: { simple: "${body[customer]}" }
            rejectExecution: true
        - saga: { timeout: 5m }
        - split:
            constant: flight,hotel
            stopOnException: true
            steps:
              - to: direct:reserve
        - circuitBreaker:
            id: payments
            resilience4jConfiguration:
              slidingWindowSize: 3
              failureRateThreshold: 100
              waitDurationInOpenState: 5m
              throwExceptionWhenHalfOpenOrOpenState: true
            steps:
              - to: direct:charge
        - setBody:
            json: { trip: "${header.Long-Running-Action}" }

- route:
    id: reserve
    from:
      uri: direct:reserve
      steps:
        - saga:
            propagation: MANDATORY
            compensation: direct:cancel
            option:
              - { key: kind, simple: "${body}" }
        - to: "sql:INSERT INTO reservations VALUES (:#${header.Long-Running-Action}, :#${body}, 'booked')"

# Safe to repeat. If it overtakes the reservation, its row makes the late INSERT fail.
- route:
    id: cancel
    from:
      uri: direct:cancel
      steps:
        - to: "sql:REPLACE INTO reservations VALUES (:#${header.Long-Running-Action}, :#kind, 'cancelled')"

# Stands in for a payment provider.
- route:
    id: charge
    from:
      uri: direct:charge
      steps:
        - saga: { propagation: MANDATORY, compensation: "log:refund?showHeaders=true" }
        - filter:
            simple: "${body[card]} == 'offline'"
            steps:
              - throwException: { exceptionType: not_connected, message: the payment provider is down }

- route:
    id: reservations
    from:
      uri: platform-http:/reservations?httpMethodRestrict=GET
      steps:
        - to: "sql:SELECT state, count(*) AS count FROM reservations GROUP BY state ORDER BY state"
        - marshal: { json: {} }
