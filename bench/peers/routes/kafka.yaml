- route:
    from:
      uri: "kafka:@source@"
      parameters: { brokers: "@kafka@", groupId: "@source@", autoOffsetReset: earliest@consumer@ }
      steps:
        @step@
        - to:
            uri: "kafka:@target@"
            parameters: { brokers: "@kafka@"@producer@ }
