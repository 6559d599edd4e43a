- from:
    uri: "file:in?noop=true&idempotent=false&initialDelay=0&delay=1"
    steps:
      - split:
          streaming: true
          expression: { tokenize: { token: "\n" } }
          steps:
            - setHeader: { name: kind, constant: order }
            - setHeader: { name: customer, simple: "${body}" }
            - setProperty: { name: origin, simple: "${header.kind}" }
            - setBody: { simple: "${header.kind} of ${header.customer}" }
            - filter:
                simple: "${header.kind} == 'order'"
                steps:
                  - setHeader: { name: checked, constant: "yes" }
            - setVariable: { name: text, simple: "${body}" }
            - removeHeader: { name: customer }
            - removeProperty: { name: origin }
            - transform: { simple: "${variable.text}!" }
      - log: round done
