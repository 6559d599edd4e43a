- route:
    from:
      uri: direct:work
      steps:
        - setHeader: { name: number, simple: "${body}" }
        - setBody: { constant: @body@ }
        - unmarshal: { json: {} }
        - setHeader: { name: customer, simple: "${body[customer]}" }
        - setProperty: { name: total, simple: "${body[total]}" }
        - choice:
            when:
              - simple: "${exchangeProperty.total} > 100"
                steps:
                  - setHeader: { name: size, constant: big }
            otherwise:
              steps:
                - setHeader: { name: size, constant: small }
        - filter:
            simple: "${header.customer} == 'ada'"
            steps:
              - setHeader: { name: vip, constant: "yes" }
        @step@
        - setBody: { simple: "${header.customer} bought ${exchangeProperty.total} (${header.size})" }
        - removeHeader: { name: number }
