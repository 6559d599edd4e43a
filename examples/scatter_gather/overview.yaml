# One HTTP request, six queries at once, one JSON, in the time of the slowest query.
#   drom run examples/scatter_gather
#   curl localhost:8080/customers/7
- route:
    id: overview
    from:
      uri: platform-http:/customers/{id}?httpMethodRestrict=GET
      steps:
        - multicast:
            parallelProcessing: true
            timeout: "{{patience:2s}}"
            aggregationStrategy: MergeByName
            steps:
              - toD: { id: profile, uri: "{{services}}/profile/${header.id}" }
              - toD: { id: orders, uri: "{{services}}/orders/${header.id}" }
              - toD: { id: invoices, uri: "{{services}}/invoices/${header.id}" }
              - toD: { id: tickets, uri: "{{services}}/tickets/${header.id}" }
              - toD: { id: points, uri: "{{services}}/points/${header.id}" }
              - toD: { id: offers, uri: "{{services}}/offers/${header.id}" }
        - setBody:
            json:
              customer: ${body}
              missing: ${exchangeProperty.CamelMissingBranches}

# Stands in for the six services.
- route:
    id: services
    from:
      uri: platform-http:/services/{name}/{id}
      steps:
        - delay:
            constant: "{{latency:100}}"
        - filter:
            simple: "${header.name} == '{{broken:none}}'"
            steps:
              - throwException: { exceptionType: java.io.IOException, message: out of order }
        - setBody:
            json:
              from: ${header.name}
              id: ${header.id}
