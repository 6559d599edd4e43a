# The routes of rules_cases.py. A POST to /in/OUTBOX?key=KEY writes an event.
- beans:
    - name: db
      type: drom.sqlite
      properties:
        file: "{{data}}/desk.db"
        busyTimeout: 2m
        init: CREATE TABLE IF NOT EXISTS got (who text, body text)
    - name: sagas
      type: drom.sqlSagaService
    - name: supplier
      type: drom.resilience

- route:
    id: accept
    from:
      uri: platform-http:/in/{outbox}
      steps:
        - choice:
            when:
              - simple: ${header.outbox} == 'parcels'
                steps:
                  - to: outbox:parcels?type=parcel&key=${header.key}
              - simple: ${header.outbox} == 'news'
                steps:
                  - to: outbox:news?type=news&key=${header.key}
            otherwise:
              steps:
                - to: outbox:mail?type=mail&key=${header.key}

- route:
    id: parcels
    from:
      uri: outbox:parcels?failurePolicy=skip
      steps:
        - filter:
            simple: ${bodyAs(String)} contains 'torn'
            steps:
              - throwException: { exceptionType: data, message: the parcel is torn }
        - to: sql:INSERT INTO got VALUES ('parcels', :#${bodyAs(String)})

- route:
    id: mail
    from:
      uri: outbox:mail?failurePolicy=park
      steps:
        - throwException: { exceptionType: data, message: "nobody lives at ${bodyAs(String)}" }

- route:
    id: radio
    from:
      uri: outbox:news?subscriber=radio
      steps:
        - to: sql:INSERT INTO got VALUES ('radio', :#${bodyAs(String)})
- route:
    id: paper
    from:
      uri: outbox:news?subscriber=paper
      steps:
        - to: sql:INSERT INTO got VALUES ('paper', :#${bodyAs(String)})

- route:
    id: trip
    from:
      uri: platform-http:/trip
      steps:
        - saga:
            name: trip
            correlation: { header: key }
            steps:
              - sagaStep: { name: book, action: "log:booked" }

- route:
    id: visa
    from:
      uri: platform-http:/visa
      steps:
        - saga:
            name: visa
            correlation: { header: key }
            steps:
              - sagaStep:
                  name: fee
                  action: "log:paid"
                  compensation: "direct:refund-fee"
              - sagaWait: { name: answer }
              - sagaReject: "the consul says ${variable.answer}"

- route:
    id: refund-fee
    from:
      uri: direct:refund-fee
      steps:
        - validate: { simple: "${body} == 'mended'" }

- route:
    id: stamps
    errorHandler:
      deadLetterChannel: { deadLetterUri: "dead-letters:stamps" }
    from:
      uri: platform-http:/stamps
      steps:
        - filter:
            simple: ${header.value} == 'none'
            steps:
              - throwException: { exceptionType: data, message: the stamp is missing }
        - to: sql:INSERT INTO got VALUES (:#${header.value}, :#${bodyAs(String)})

- route:
    id: slow
    from:
      uri: platform-http:/slow
      steps:
        - delay: { constant: 20 }
        - filter:
            header: supplier
            steps:
              - to: http://127.0.0.1:{{port}}/trip?resilience=supplier
