# Error handlers call routes, which have the same error handler: none of them may run in a circle.
inline: |
  - onException:
      exception: [java.io.IOException]
      handled: { constant: "true" }
      steps:
        - to: mock:replaced
  - onException:
      exception: [java.io.IOException]
      handled: { constant: "true" }
      steps:
        - to: direct:alert
  - errorHandler:
      deadLetterChannel: { deadLetterUri: direct:dead }
  - route:
      id: io
      from:
        uri: direct:io
        steps:
          - throwException: { exceptionType: java.io.IOException, message: broken }
  - route:
      id: other
      from:
        uri: direct:other
        steps:
          - throwException: { exceptionType: java.lang.IllegalStateException, message: broken }
  - route:
      id: alert
      from:
        uri: direct:alert
        steps:
          - to: mock:alert
          - throwException: { exceptionType: java.io.IOException, message: nobody to alert }
  - route:
      id: dead
      from:
        uri: direct:dead
        steps:
          - to: mock:dead
          - throwException: { exceptionType: java.lang.IllegalStateException, message: no room for the dead }
  - route:
      id: later
      errorHandler: { deadLetterChannel: { deadLetterUri: "seda:later" } }
      from:
        uri: seda:later
        steps:
          - to: mock:later
          - throwException: { exceptionType: java.lang.IllegalStateException, message: still broken }
tests:
  - name: a route that onException calls, and that fails, is not called for its own error again and again
    do:
      - { send: { to: direct:io }, expect: { error: transient, message: nobody to alert } }
    expect: { mocks: { alert: { count: 2 } } }
  - name: a dead letter route that fails keeps the message with its sender
    do:
      - { send: { to: direct:other }, expect: { error: rejected, message: broken } }
    expect: { mocks: { dead: { count: 2 } } }
  - name: of two clauses for one exception the last counts
    do:
      - { send: { to: direct:io }, expect: { error: transient, message: nobody to alert } }
    expect: { mocks: { replaced: { count: 0 } } }
  - name: a dead letter channel that leads back through a queue ends as well
    do:
      - send: { to: seda:later, pattern: InOnly }
      - advance: 1s
    expect: { mocks: { later: { count: 2 } } }
