# A called route that refuses a message holds its caller inside of a transaction, too.
inline: |
  - beans:
      - name: shop
        type: drom.sqlite
        properties: { file: "{{test.dir}}/shop.db", init: CREATE TABLE orders (item TEXT) }
  - onException:
      exception: [java.lang.SecurityException]
      handled: { constant: "true" }
      steps:
        - setBody: { constant: not allowed }
  - route:
      from:
        uri: direct:check
        steps:
          - filter:
              simple: "${body} == 'stopped'"
              steps:
                - stop: {}
          - filter:
              simple: "${body} == 'refused'"
              steps:
                - throwException: { exceptionType: java.lang.SecurityException, message: who are you }
          - filter:
              simple: "${body} == 'away'"
              steps:
                - throwException: { exceptionType: java.io.IOException, message: nobody there }
  - route:
      from:
        uri: direct:order
        steps:
          - transacted:
              steps:
                - to: "sql:INSERT INTO orders VALUES ('first')"
                - doTry:
                    steps:
                      - to: direct:check
                    doCatch:
                      - exception: [java.lang.Exception]
                        steps:
                          - to: mock:caught
                - to: "sql:INSERT INTO orders VALUES ('second')"
          - setBody: { constant: secret }
  - route: { from: { uri: "direct:count", steps: [ { to: "sql:SELECT count(*) FROM orders?outputType=SelectOne" } ] } }
tests:
  - name: stop commits what was done and ends the caller
    do:
      - { send: { to: direct:order, body: stopped }, expect: { body: stopped } }
      - { send: { to: direct:count }, expect: { body: 1 } }
  - name: what an error handler deals with is not for doTry; it rolls back and ends the caller
    do:
      - { send: { to: direct:order, body: refused }, expect: { body: not allowed } }
      - { send: { to: direct:count }, expect: { body: 0 } }
    expect: { mocks: { caught: { count: 0 } } }
  - name: doTry catches other errors
    do:
      - { send: { to: direct:order, body: away }, expect: { body: secret } }
      - { send: { to: direct:count }, expect: { body: 2 } }
    expect: { mocks: { caught: { count: 1 } } }
