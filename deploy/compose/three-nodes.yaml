# Three nodes without authentication, each a broker and a controller. Any one may fail.
# Clients on the host connect to localhost:9092, 9094 or 9096, other services to kq-1:19092.
x-node: &node
  image: ${KQ_IMAGE:-kq:2.0.0}
  healthcheck:
    test: [CMD, wget, -qO-, "http://127.0.0.1:9404/readyz"]
    interval: 5s
    start_period: 5m
  stop_grace_period: 1m
  restart: unless-stopped

x-settings: &settings
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kq-1:9093,2@kq-2:9093,3@kq-3:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_LISTENERS: INTERNAL://:19092,HOST://:9092,CONTROLLER://:9093
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INTERNAL:PLAINTEXT,HOST:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_MIN_INSYNC_REPLICAS: 2
  KAFKA_HTTP_LISTENERS: 127.0.0.1:9404
  # For `docker compose exec kq-1 kq …`.
  KQ_BOOTSTRAP_SERVER: localhost:19092

services:
  kq-1:
    <<: *node
    ports:
      - 127.0.0.1:9092:9092
    environment:
      <<: *settings
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://kq-1:19092,HOST://localhost:9092
    volumes:
      - data-1:/data

  kq-2:
    <<: *node
    ports:
      - 127.0.0.1:9094:9092
    environment:
      <<: *settings
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://kq-2:19092,HOST://localhost:9094
    volumes:
      - data-2:/data

  kq-3:
    <<: *node
    ports:
      - 127.0.0.1:9096:9092
    environment:
      <<: *settings
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://kq-3:19092,HOST://localhost:9096
    volumes:
      - data-3:/data

volumes:
  data-1:
  data-2:
  data-3:
