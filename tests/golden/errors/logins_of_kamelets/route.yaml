- from:
    uri: kamelet:kafka-source?topic=a&bootstrapServers=b:1&consumerGroup=c&saslAuthType=OAUTH
    steps:
      - to: kamelet:kafka-sink?topic=b&bootstrapServers=b:1&saslAuthType=AWS_MSK_IAM
      - to: kamelet:kafka-sink?topic=c&bootstrapServers=b:1&saslAuthType=PLAIN
      - to: kamelet:kafka-sink?topic=d&bootstrapServers=b:1&saslAuthType=SSL&sslKeystoreLocation=a.jks
      - to: kamelet:spring-rabbitmq-sink?host=h&port=1&exchangeName=e&protocol=mqtt
      # These are right.
      - to: kamelet:kafka-sink?topic=e&bootstrapServers=b:1
      - to: kamelet:spring-rabbitmq-sink?host=h&port=1&exchangeName=e&protocol=amqps
      - to: kamelet:http-secured-sink?url=https://example.com/&authUsername=a&authPassword=b
      - to:
          uri: kafka:f
          parameters: { brokers: "b:1", sslProvider: "{{?unset}}" }
