- route:
    from:
      uri: "sql:SELECT id, name, n FROM stock WHERE NOT sent ORDER BY id LIMIT 1000"
      parameters: { onConsume: "UPDATE stock SET sent = true WHERE id = :#id", initialDelay: 0, delay: @delay@, greedy: true }
      steps:
        @step@
        - marshal: { json: {} }
        - to: kafka:@target@?brokers=@kafka@
