- from:
    uri: platform-http:/orders?port=8081&cors=true
    steps:
      - filter:
          simple: "${header.a} = 1"
          steps:
            - to: “log:x”
      - filter:
          simple: "${header.a} == ‘x’"
          steps:
            - log: x
      - filter:
          simple: "${header.a} % 2 == 0"
          steps:
            - log: x
