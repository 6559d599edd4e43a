drom_connector(amqp USES amqp HEADERS amqp. SERVERS amqp activemq ibmmq CHAOS amqp=100 ibmmq=20)
