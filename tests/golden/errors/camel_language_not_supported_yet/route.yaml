- from:
    uri: timer:tick
    steps:
      - setBody:
          groovy: "1 + 1"
      - setBody:
          expression:
            xquery: /a/b
