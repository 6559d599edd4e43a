- route:
    from:
      uri: timer:tick
      steps:
        - setHeader: { name: kafka.OVERRIDE_TOPIC, constant: orders }
        - setHeaders:
            headers:
              - { name: CamelKafkaOverrideTimestamp, constant: 1 }
        - to: log:out
