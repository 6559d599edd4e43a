# Dromedary with PostgreSQL and Kafka, to try things on one machine: `docker compose up`; see docs/guide/containers.md.
name: dromedary

services:
  drom:
    build: .
    image: dromedary:0.6.0
    pull_policy: never
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    stop_grace_period: 45s  # more than --shutdown-timeout and drom.http.drainTimeout together
    restart: on-failure
    environment:
      DATABASE_URL: postgresql://shop@postgres/shop
      DATABASE_PASSWORD: &password ${DATABASE_PASSWORD:-shop-secret}
      KAFKA_BROKERS: kafka:9092
    volumes:
      - ./packaging/image/routes:/etc/drom:ro,z
    ports:
      - 127.0.0.1:8080:8080
      - 127.0.0.1:9876:9876
    healthcheck:
      test: [CMD, drom, health, --ready]  # for `up --wait`; Compose restarts nothing that is unhealthy
      interval: 5s
    depends_on:
      postgres: { condition: service_healthy }
      topic: { condition: service_completed_successfully }

  postgres:
    image: docker.io/library/postgres:17
    command: [postgres, -c, wal_level=logical]  # for the outbox's CDC mode
    environment:
      POSTGRES_USER: shop
      POSTGRES_PASSWORD: *password
    volumes:
      - postgres:/var/lib/postgresql/data
    healthcheck:
      # By TCP, because the server that initialises the database answers on the socket.
      test: [CMD, pg_isready, --host, 127.0.0.1, --username, shop]
      interval: 2s
      retries: 30

  kafka:
    image: &kafka docker.io/apache/kafka:4.1.0
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: 1
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
      KAFKA_LOG_DIRS: /var/lib/kafka/data
    volumes:
      - kafka:/var/lib/kafka/data

  # Kafka's tool waits up to a minute for the broker.
  topic:
    image: *kafka
    entrypoint: [/opt/kafka/bin/kafka-topics.sh]
    command: [--bootstrap-server, "kafka:9092", --create, --if-not-exists, --topic, orders, --partitions, "3"]
    depends_on: [kafka]

volumes:
  postgres:
  kafka:
