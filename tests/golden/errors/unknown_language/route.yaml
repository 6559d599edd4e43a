- from:
    uri: timer:tick
    steps:
      - setBody:
          expression:
            simpel: x
      - filter:
          language:
            language: constnt
            expression: x
          steps: []
