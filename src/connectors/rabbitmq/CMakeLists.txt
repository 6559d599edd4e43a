drom_connector(rabbitmq
  LIBRARY rabbitmq amqp_ssl_socket.h
  PACKAGES librabbitmq-dev
  HEADERS rabbitmq.
  CAMEL CamelRabbitmq=rabbitmq. CamelRabbitmqExchangeName=rabbitmq.exchange
    CamelSpringRabbitmq=rabbitmq. CamelSpringRabbitmqExchangeName=rabbitmq.exchange
  SERVERS rabbitmq
  CHAOS rabbitmq=20)

# A unit test lowers frame_max of the shared broker for a moment, and these send large headers.
if(TEST rabbitmq_seams)
  set_tests_properties(rabbitmq_seams PROPERTIES DEPENDS unit.rabbitmq)
endif()
