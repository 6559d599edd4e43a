drom_connector(amqp USES amqp HEADERS amqp. SERVERS amqp activemq ibmmq)
