- route:
    from:
      uri: direct:work
      steps:
        - setBody: { simple: @body@ }
        - setBody: { jq: "{id, customer, total: (.items | map(.n * .price) | add), bulk: [.items[] | select(.n > 7) | .sku]}" }
        - marshal: { json: {} }
