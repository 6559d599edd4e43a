- validators:
    json: {}
- routeTemplate:
    id: t
- onCompletion:
    steps: []
- from:
    uri: timer:tick
    steps:
      - onCompletion:
          steps: []
      - restConfiguration: {}
      - marshal: { json: { objectMapper: "#mine" } }
