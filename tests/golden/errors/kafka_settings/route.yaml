- beans:
    - name: cluster
      type: drom.kafka
      properties: { brokers: "127.0.0.1:1", maxInFlight: 5, acks: Leader }
- from:
    uri: kafka:orders?groupId=workers&autoOffsetReset=Error&maxPollRecords=0
    steps:
      - log: "${header.redbKafka.BatchSize}"
      - setBody: { header: redbKafka.Sent.Offset }
      - to: kafka:first
      - to: kafka:second?maxInFlight=2&enableIdempotence=false
      - to: kafka:third?acks=Some
