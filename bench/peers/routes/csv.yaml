- route:
    from:
      uri: direct:work
      steps:
        - setBody: { constant: @body@ }
        - unmarshal: { csv: { useOrderedMaps: true } }
        - marshal: { json: {} }
