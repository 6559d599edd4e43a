- route:
    from:
      uri: direct:work
      steps:
        - setBody: { simple: @body@ }
        - unmarshal: { json: {} }
        - setHeader: { name: total, @step@ }
        - setBody: { simple: "${body[id]} ${header.total}" }
