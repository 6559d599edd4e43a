drom_connector(azure_servicebus
  USES amqp
  HEADERS servicebus.
  CAMEL CamelAzureServiceBus=servicebus.
  SERVERS azure_servicebus)
