- from:
    uri: "file:in?noop=true&idempotent=false&initialDelay=0&delay=1"
    steps:
      - split:
          streaming: true
          expression: { tokenize: { token: "\n" } }
          steps:
            - setHeader: { name: seen, expression: { constant: { expression: "yes" } } }
      - log: round done
