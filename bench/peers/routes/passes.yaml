# Calls direct:work a hundred times for each entry of the outer list, then once more to show its result.
- route:
    from:
      uri: timer:pass?period=10ms&delay=0
      steps:
        - setBody: { constant: "@hundred@" }
        - unmarshal: { json: {} }
        - setProperty: { name: hundred, simple: "${body}" }
        - setBody: { constant: "@hundreds@" }
        - unmarshal: { json: {} }
        - log: pass begins
        - split:
            simple: "${body}"
            steps:
              - split:
                  simple: "${exchangeProperty.hundred}"
                  steps:
                    - to: direct:work
        - log: pass ends
        - setBody: { constant: "7" }
        - to: direct:work
        - log: "result: ${body}"
