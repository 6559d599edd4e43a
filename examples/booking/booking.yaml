# yaml-language-server: $schema=../../docs/reference/routes.schema.json
# Books a trip as a durable saga: a seat for each leg and a room, an approval only above 1000, a
# reminder after a day, and an end at the customer's deadline. It survives kill -9 at any point.
#   drom run . -D port=8080 -D data=./data
#
# The leg "FULL" is sold out, and "card": "stolen" is declined. `drom test .` tries each path.

- beans:
    - name: agency
      type: drom.sqlite
      properties:
        file: "{{data:./data}}/agency.db"
        init: CREATE TABLE IF NOT EXISTS reservations (trip TEXT, what TEXT, state TEXT)
    - name: sagas
      type: drom.sqlSagaService

- route:
    id: book
    from:
      uri: direct:book
      steps:
        - saga:
            name: trip
            correlation: { simple: "${body[id]}" }
            deadline: { simple: "${body[deadline]}" }
            timeout: 14d
            option:
              - { key: trip, simple: "${body[id]}" }
            result:
              json:
                seats: "${exchangeProperty.SagaResults[seat]}"
                receipt: "${exchangeProperty.SagaResults[charge]}"
            steps:
              - multicast:
                  parallelProcessing: true
                  steps:
                    - split:
                        simple: "${body[legs]}"
                        steps:
                          - sagaStep: { name: seat, transacted: true, action: "direct:seat", compensation: "direct:free-seat" }
                    - sagaStep:
                        name: room
                        transacted: true
                        action: "sql:INSERT INTO reservations VALUES (:#trip, 'room', 'booked')"
                        compensation: "sql:UPDATE reservations SET state = 'cancelled' WHERE trip = :#trip AND what = 'room'"
              - choice:
                  when:
                    - simple: "${body[total]} > 1000"
                      steps:
                        - sagaWait:
                            name: approval
                            reminder:
                              - { name: remind, after: 1d, action: "direct:remind" }
                            event:
                              - name: approved
                              - name: declined
                                steps:
                                  - sagaReject: "not approved: ${variable.declined}"
              - sagaStep: { name: charge, action: "direct:charge", compensation: "direct:refund" }

- route:
    id: seat
    from:
      uri: direct:seat
      steps:
        - validate: { simple: "${body} != 'FULL'" }
        - to: "sql:INSERT INTO reservations VALUES (:#trip, :#${body}, 'booked')"
        - setBody: { simple: "${body} 12A" }

- route:
    id: free-seat
    from:
      uri: direct:free-seat
      steps:
        - to: "sql:UPDATE reservations SET state = 'cancelled' WHERE trip = :#trip AND what = :#${body}"

# These three are stubs of a mail server and a payment provider.
- route:
    id: remind
    from:
      uri: direct:remind
      steps:
        - log: "trip ${header.trip} for ${body[total]} still needs an approval"

- route:
    id: charge
    from:
      uri: direct:charge
      steps:
        - filter:
            simple: "${body[card]} == 'stolen'"
            steps:
              - throwException: { exceptionType: rejected, message: the card is declined }
        - setBody: { simple: "paid ${body[total]}" }

- route:
    id: refund
    from:
      uri: direct:refund
      steps:
        - log: "trip ${header.trip} is refunded, if it was charged"

# The status code is 202 while the saga is open.
- route:
    id: status
    from:
      uri: direct:status
      steps:
        - to: "saga:status?name=trip&correlation=${header.id}"
        - setBody:
            json:
              status: "${header.SagaStatus}"
              step: "${header.SagaStep}"
              rejection: "${header.SagaRejection}"
              result: "${body}"
        - choice:
            when:
              - simple: "${header.SagaStatus} == 'unknown'"
                steps:
                  - setHeader: { name: CamelHttpResponseCode, constant: 404 }
              - simple: "${header.SagaStatus} !in 'completed,compensated,abandoned'"
                steps:
                  - setHeader: { name: CamelHttpResponseCode, constant: 202 }

- route:
    id: post-trip
    from:
      uri: platform-http:/trips?httpMethodRestrict=POST
      steps:
        - unmarshal: { json: {} }
        - setProperty: { name: trip, simple: "${body[id]}" }
        - to: direct:book
        - removeHeaders: { pattern: "*" }
        - setHeader: { name: id, exchangeProperty: trip }
        - to: direct:status

- route:
    id: get-trip
    from:
      uri: platform-http:/trips/{id}?httpMethodRestrict=GET
      steps:
        - to: direct:status

# A real service gives these two a `login`.
- route:
    id: approve
    from:
      uri: platform-http:/trips/{id}/approved?httpMethodRestrict=POST
      steps:
        - to: "saga:signal?name=trip&event=approved&correlation=${header.id}&failIfLate=true"

- route:
    id: decline
    from:
      uri: platform-http:/trips/{id}/declined?httpMethodRestrict=POST
      steps:
        - to: "saga:signal?name=trip&event=declined&correlation=${header.id}&failIfLate=true"

- route:
    id: reservations
    from:
      uri: platform-http:/reservations?httpMethodRestrict=GET
      steps:
        - to: "sql:SELECT state, count(*) AS count FROM reservations GROUP BY state ORDER BY state"
        - marshal: { json: {} }
