drom_connector(amqp USES amqp HEADERS amqp. SERVERS amqp activemq ibmmq CHAOS amqp=50 ibmmq=20)
