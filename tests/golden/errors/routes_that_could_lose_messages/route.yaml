- beans:
    - { name: db, type: drom.sqlite, properties: { file: shop.db } }
- from:
    uri: outbox:events?ordering=total
    steps:
      - aggregate: { correlationExpression: { constant: all }, aggregationStrategy: String, completionSize: 5, steps: [to: "log:a"] }
      - to: nats:events
- from:
    uri: platform-http:/open
    steps:
      - aggregate: { correlationExpression: { constant: all }, aggregationStrategy: String, completionSize: 2, steps: [to: "log:a"] }
- from:
    uri: platform-http:/never-open
    steps:
      - aggregate: { correlationExpression: { constant: all }, aggregationStrategy: String, completionSize: 1, steps: [to: "log:a"] }
