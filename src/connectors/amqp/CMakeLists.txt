drom_connector(amqp USES amqp HEADERS amqp. SERVERS amqp activemq ibmmq CHAOS amqp=30 ibmmq=20)
