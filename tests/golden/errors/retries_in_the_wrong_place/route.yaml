- from:
    uri: direct:guesses
    steps:
      - transacted:
          retry: 3
          deadLetterChannel: mock:dead
          errorHandler: { deadLetterChannel: "mock:dead" }
          steps:
            - onException: { exception: [data] }
            - deadLetterChannel: mock:dead
            - split: { tokenize: ",", maxRetries: 3, steps: [log: part] }
- from:
    uri: direct:nested
    steps:
      - transacted:
          steps:
            - transacted: { deadLetterUri: "mock:dead", steps: [log: inner] }
