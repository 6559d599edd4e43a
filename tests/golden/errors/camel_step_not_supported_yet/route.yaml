- from:
    uri: timer:tick
    steps:
      - aggregate:
          correlationExpression: {constant: "true"}
          steps:
            - log: group
      - tokenizer:
          langChain4jWordTokenizer: {}
