- route:
    from:
      uri: "kafka:@source@"
      parameters: { brokers: "@kafka@", groupId: "@source@", autoOffsetReset: earliest@consumer@ }
      steps: @steps@
