- from:
    uri: timer:tick
    steps:
      - pausable:
          untilCheck: ready
          steps:
            - log: group
      - tokenizer:
          langChain4jWordTokenizer: {}
