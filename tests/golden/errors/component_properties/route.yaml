- route:
    from:
      uri: kafka:orders?groupId=billing
      steps:
        - to: kafka:invoices?autoOffsetReset=latest
