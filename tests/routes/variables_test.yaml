properties: { camel.variable.n: "0", camel.main.allowUseOriginalMessage: "true" }
inline: |
  - route:
      id: set
      from:
        uri: direct:set
        steps:
          - setVariable: { name: "global:g", simple: "${body}" }
          - setVariable: { name: "route:r", constant: mine }
          - setBody: { variable: "route:r" }
  - from:
      uri: direct:get
      steps:
        - setBody: { simple: "${variable.global:g.a}|${variable.route:r}|${variable.route:set:r}|${variables}" }
        - removeVariable: global:g
  - from:
      uri: direct:burst
      steps:
        - split: { simple: "a,b,c", steps: [to: seda:count] }
  - from:
      uri: seda:count
      steps:
        - setVariable: { name: "global:n", simple: "${variable.global:n}++" }
        - log: "${body} is number ${variable.global:n}"
  - from:
      uri: direct:fill
      steps:
        - split:
            simple: "${range(0,${body})}"
            stopOnException: true
            steps:
              - setVariable: { name: "global:${body}", simple: "${routeId.substring(0,1).repeat(${header.size})}" }
  - route:
      id: first
      from: { uri: "direct:first", steps: [setBody: { constant: changed }, to: direct:second] }
  - route:
      id: second
      group: shop
      from:
        uri: direct:second
        steps:
          - setBody: { simple: "${fromRouteId} ${routeId} ${routeGroup} ${originalBody}" }
tests:
  - name: global variables reach all routes, and route variables need the id
    do:
      - { send: { to: direct:set, body: { a: 1 } }, expect: { body: mine } }
      - { send: { to: direct:get }, expect: { body: "1||mine|{}" } }
      - { send: { to: direct:get }, expect: { body: "||mine|{}" } }
  - name: each message of a burst reads its own count
    do:
      - send: { to: direct:burst }
      - advance: 1s
    expect:
      log: [a is number 1, b is number 2, c is number 3]
  - name: the bytes are limited, and a replaced value does not count
    do:
      - { send: { to: direct:fill, body: 4, headers: { size: 15000000 } }, expect: { body: 4 } }
      - { send: { to: direct:fill, body: 5, headers: { size: 15000000 } }, expect: { error: data, message: "no room for the variable 'global:4'" } }
  - name: the names are limited
    do:
      - { send: { to: direct:fill, body: 10001, headers: { size: 1 } }, expect: { error: data, message: "'global:10000'" } }
  - name: an exchange knows where it began
    do:
      - { send: { to: direct:first, body: sent }, expect: { body: first second shop sent } }
