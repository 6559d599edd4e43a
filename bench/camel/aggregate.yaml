- from:
    uri: "file:in?noop=true&idempotent=false&initialDelay=0&delay=1"
    steps:
      - split:
          streaming: true
          expression: { tokenize: { token: "\n" } }
          steps:
            - aggregate:
                correlationExpression: { simple: "${body}" }
                aggregationStrategy: "#class:org.apache.camel.processor.aggregate.GroupedBodyAggregationStrategy"
                completionSize: 100
                steps:
                  - setHeader: { name: seen, constant: "yes" }
      - log: round done
