drom_connector(azure_servicebus
  USES amqp
  HEADERS amqp.
  CAMEL CamelAzureServiceBus=amqp.servicebus.
  SERVERS azure_servicebus
  CHAOS azure_servicebus=20)
