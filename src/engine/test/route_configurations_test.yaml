# Which onException and which error handler a route has when several routeConfigurations have one.
inline: |
  - routeConfiguration:
      onException:
        - onException: { exception: [java.lang.Exception], handled: { constant: "true" }, steps: [ { setBody: { constant: all } } ] }
  - routeConfiguration:
      id: web
      errorHandler: { deadLetterChannel: { deadLetterUri: "mock:web" } }
      onException:
        - onException: { exception: [java.io.IOException], handled: { constant: "true" }, steps: [ { setBody: { constant: web } } ] }
  - routeConfiguration:
      id: webShop
      onException:
        - onException: { exception: [java.io.IOException], handled: { constant: "true" }, steps: [ { setBody: { constant: shop } } ] }
  - route: { from: { uri: "direct:none", steps: [ { to: direct:fail } ] } }
  - route: { routeConfigurationId: "web,webShop", from: { uri: "direct:both", steps: [ { to: direct:fail } ] } }
  - route: { routeConfigurationId: "webShop, web", from: { uri: "direct:turned", steps: [ { to: direct:fail } ] } }
  - route: { routeConfigurationId: "web*", from: { uri: "direct:pattern", steps: [ { to: direct:fail } ] } }
  - route:
      routeConfigurationId: web
      from:
        uri: direct:own
        steps:
          - onException: { exception: [java.io.IOException], handled: { constant: "true" }, steps: [ { setBody: { constant: own } } ] }
          - to: direct:fail
  - route:
      errorHandler: { noErrorHandler: {} }
      from: { uri: "direct:fail", steps: [ { throwException: { exceptionType: java.io.IOException, message: broken } } ] }
tests:
  - name: those without an id are for every route, and of several that a route names the last counts
    do:
      - { send: { to: direct:none }, expect: { body: all } }
      - { send: { to: direct:both }, expect: { body: shop } }
      - { send: { to: direct:turned }, expect: { body: web } }
      - { send: { to: direct:pattern }, expect: { body: shop } }
      - { send: { to: direct:own }, expect: { body: own } }
