- route:
    from:
      uri: platform-http:/order?httpMethodRestrict=GET
      steps:
        - choice:
            when:
              - simple: "${header.kind} == 'a'"
                steps:
                  - setBody: { simple: '{"id": ${header.id}, "kind": "first"}' }
            otherwise:
              steps:
                - setBody: { simple: '{"id": ${header.id}, "kind": "other"}' }
        - setHeader: { name: Content-Type, constant: application/json }
