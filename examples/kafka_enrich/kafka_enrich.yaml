# Orders come in over HTTP, go through Kafka, and are enriched on the way from one topic to another.
#   drom run examples/kafka_enrich/kafka_enrich.yaml -D port=8080 -D data=./data -D brokers=localhost:9092
# The topics must exist, unless the broker creates topics by itself. Kafka's own tool makes them, once:
#   kafka-topics.sh --bootstrap-server localhost:9092 --create --if-not-exists --topic orders
#   kafka-topics.sh --bootstrap-server localhost:9092 --create --if-not-exists --topic orders.enriched
# -D topic=NAME takes others, NAME and NAME.enriched. While one is missing, POST /orders answers 503.
#
# The middle route is one Kafka transaction per order: what it writes and the offset of what it read become visible
# together. However often the process is killed, a reader of committed records sees every order enriched once.

- beans:
    - name: cluster
      type: drom.kafka
      properties:
        brokers: "{{brokers:localhost:9092}}"
        autoOffsetReset: earliest
        sessionTimeoutMs: "{{session:45s}}"  # after a kill the group waits so long
    - name: customers
      type: drom.sqlite
      properties:
        file: "{{data:./data}}/customers.db"
        init: |
          CREATE TABLE IF NOT EXISTS customers (id TEXT PRIMARY KEY, region TEXT NOT NULL);
          INSERT INTO customers VALUES ('c-1', 'north'), ('c-2', 'south') ON CONFLICT (id) DO NOTHING;
          CREATE TABLE IF NOT EXISTS enriched (at INTEGER PRIMARY KEY, document TEXT NOT NULL);

# 1. POST /orders {"id": "o-1", "customer": "c-1"}: accepted when the broker has it.
- route:
    id: accept
    from:
      uri: platform-http:/orders
      parameters: { httpMethodRestrict: POST, consumes: application/json }
      steps:
        - convertBodyTo: { type: String }
        - to:
            uri: "kafka:{{topic:orders}}"
            parameters: { connectionFactory: cluster, key: "${jsonpath($.customer)}" }
        - setHeader: { name: CamelHttpResponseCode, constant: 202 }
        - setBody: { constant: "" }

# 2. Read, look up, write: one transaction. Orders of one customer stay in order.
- route:
    id: enrich
    from:
      uri: "kafka:{{topic:orders}}"
      parameters: { connectionFactory: cluster, groupId: "enrich-{{topic:orders}}" }
      steps:
        - unmarshal: { json: {} }
        - setHeader: { name: order, simple: "${body[id]}" }
        - setHeader: { name: customer, simple: "${body[customer]}" }
        - to: "sql:SELECT region FROM customers WHERE id = :#customer?dataSource=customers&outputType=SelectOne&outputHeader=region"
        - setBody:
            json: { id: "${header.order}", customer: "${header.customer}", region: "${header.region}" }
        - to:
            uri: "kafka:{{topic:orders}}.enriched"
            parameters:
              connectionFactory: cluster
              transactionalIdPrefix: "enrich-{{topic:orders}}-{{instance:1}}"
              key: "${header.customer}"

# 3. What a reader of committed records sees.
- route:
    id: collect
    from:
      uri: "kafka:{{topic:orders}}.enriched"
      parameters: { connectionFactory: cluster, groupId: "collect-{{topic:orders}}" }
      steps:
        - convertBodyTo: { type: String }
        - setHeader: { name: at, simple: "${header[kafka.offset]}" }
        - transacted: { batch: 500 }
        - to: "sql:INSERT INTO enriched VALUES (:#at, :#${body}) ON CONFLICT (at) DO NOTHING?dataSource=customers"
- route:
    id: enriched
    from:
      uri: platform-http:/enriched
      parameters: { httpMethodRestrict: GET, produces: application/json }
      steps:
        - to: "sql:SELECT document FROM enriched ORDER BY at?dataSource=customers"
