# One node with a schema registry and without authentication, for development. It has the ports of Redpanda's usual Compose file.
# Clients on the host connect to localhost:19092 and localhost:18081, other services to redpanda:9092 and redpanda:8081.
services:
  redpanda:
    image: ${KQ_IMAGE:-kq:2.0.0}
    ports:
      - 127.0.0.1:19092:19092
      - 127.0.0.1:18081:8081
    environment:
      KAFKA_LISTENERS: INTERNAL://:9092,HOST://:19092
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://redpanda:9092,HOST://localhost:19092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INTERNAL:PLAINTEXT,HOST:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
      KAFKA_SCHEMA_REGISTRY_LISTENERS: 0.0.0.0:8081
    volumes:
      - kq:/data
    healthcheck:
      test: [CMD, kq, cluster, health]
      interval: 5s
      start_period: 5m

volumes:
  kq:
