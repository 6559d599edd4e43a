- route:
    from:
      uri: direct:work
      steps:
        - setBody: { simple: @body@ }
        - setHeader: { name: id, jsonpath: "$.id" }
        - setHeader: { name: customer, jsonpath: "$.customer" }
        - setHeader: { name: bulk, jsonpath: "$.items[?(@.n > 7)].sku" }
        - setBody: { simple: "${header.id} ${header.customer} ${header.bulk[2]}" }
