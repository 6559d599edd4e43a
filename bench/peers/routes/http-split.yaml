- route:
    from:
      uri: platform-http:/order
      steps:
        - unmarshal: { json: {} }
        - split:
            simple: "${body[items]}"
            steps:
              - setHeader: { name: sku, simple: "${body[sku]}" }
              - setBody: { simple: "${header.sku}: ${body[n]} at ${body[price]}" }
        - setBody: { simple: "order ${body[id]} has ${body[items].size()} items" }
