drom_connector(rabbitmq
  LIBRARY rabbitmq amqp_ssl_socket.h
  PACKAGES librabbitmq-dev
  HEADERS rabbitmq.
  CAMEL CamelRabbitmq=rabbitmq. CamelRabbitmqExchangeName=rabbitmq.exchange
    CamelSpringRabbitmq=rabbitmq. CamelSpringRabbitmqExchangeName=rabbitmq.exchange
  SERVERS rabbitmq
  CHAOS rabbitmq=20)
