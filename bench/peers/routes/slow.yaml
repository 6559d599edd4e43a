- route:
    from:
      uri: platform-http:/slow?concurrency=256
      steps:
        - delay: { constant: "20" }
