- onException:
    exception: org.apache.camel.http.base.HttpOperationFailedException
    handled: { constant: true }
    steps:
      - setBody:
          simple: "${exception.statusCode}"
- from:
    uri: timer:tick
    steps:
      - setHeader: { name: CamelHttpMethod, header: method }
      - setHeaders:
          headers:
            - { name: CamelHttpPath, constant: /a }
            - { name: CamelFileName, constant: a }
      - to: undertow:http://localhost/a
      - to: http://localhost/a?soTimeout=1000&httpClient.socketTimeout=1000
