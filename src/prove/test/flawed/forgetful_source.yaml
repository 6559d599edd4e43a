# The message is deleted as it arrives.
- route:
    id: orders
    from:
      uri: azure-servicebus:orders?serviceBusReceiveMode=RECEIVE_AND_DELETE  # lost
      parameters: { connectionString: "Endpoint=sb://bus.invalid/;SharedAccessKeyName=a;SharedAccessKey=YQ==" }
      steps:
        - to: rabbitmq:billing?addresses=broker.invalid
