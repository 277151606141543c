# One node with a schema registry and a REST server, and without authentication, for development.
# It has the ports of Redpanda's usual Compose file.
# Clients on the host connect to localhost:19092, 18081 and 18082, other services to redpanda:9092, 8081 and 8082.
services:
  redpanda:
    image: ${KQ_IMAGE:-kq:2.0.0}
    ports:
      - 127.0.0.1:19092:19092
      - 127.0.0.1:18081:8081
      - 127.0.0.1:18082:8082
    environment:
      KAFKA_LISTENERS: INTERNAL://:9092,HOST://:19092
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://redpanda:9092,HOST://localhost:19092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INTERNAL:PLAINTEXT,HOST:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
      KAFKA_SCHEMA_REGISTRY_LISTENERS: 0.0.0.0:8081
      KAFKA_REST_LISTENERS: 0.0.0.0:8082
    volumes:
      - kq:/data
    healthcheck:
      test: [CMD, kq, cluster, health]
      interval: 5s
      start_period: 5m

volumes:
  kq:
