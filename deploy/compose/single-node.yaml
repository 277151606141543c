# One node without authentication, for development.
# Clients on the host connect to localhost:9092, other services to kq:19092.
services:
  kq:
    image: ${KQ_IMAGE:-kq:2.0.0}
    ports:
      - 127.0.0.1:9092:9092
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kq:9093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: INTERNAL://:19092,HOST://:9092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://kq:19092,HOST://localhost:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INTERNAL:PLAINTEXT,HOST:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
      KAFKA_HTTP_LISTENERS: 127.0.0.1:9404
    volumes:
      - data:/data
    healthcheck:
      test: [CMD, wget, -qO-, "http://127.0.0.1:9404/readyz"]
      interval: 5s
      start_period: 5m
    stop_grace_period: 1m
    restart: unless-stopped

volumes:
  data:
