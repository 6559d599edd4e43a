- route:
    from:
      uri: timer:first?delay=0&repeatCount=1
      steps:
        - log: first message
