# Three controllers and three brokers on one machine, without security. Run this in the root of the repository:
#
#   docker build -f deploy/Dockerfile -t weir:0.6.0 .
#   docker compose -f deploy/compose.yaml up --wait
#
#                   From the host              From a container on this network
#   Kafka clients   localhost:9092             broker-1:19092
#   SDK and CLI                                broker-1:7201
#   Console         localhost:7301/console/
name: weir

x-node: &node
  image: ${WEIR_IMAGE:-weir:0.6.0}
  # The image is built locally. An image with the same name in a registry is not Weir's.
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 30s
  read_only: true
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']

x-settings: &settings
  WEIR_CLUSTER_ID: compose
  WEIR_CONTROLLERS: 1@controller-1:7101,2@controller-2:7101,3@controller-3:7101
  WEIR_DATA_DIR: /var/lib/weir/data
  WEIR_HTTP: 0.0.0.0:7301

x-healthcheck: &healthcheck
  test: [CMD, node, -e, "fetch('http://127.0.0.1:7301/health').then(({ ok }) => process.exit(ok ? 0 : 1))"]
  interval: 10s
  timeout: 5s
  start_period: 60s

x-controller: &controller
  <<: *node
  command: [controller]
  healthcheck: *healthcheck

x-broker: &broker
  <<: *node
  command: [broker]
  healthcheck: *healthcheck
  # Compose stops the brokers first, so that they shut down while there is a quorum.
  depends_on: [controller-1, controller-2, controller-3]

x-broker-settings: &broker-settings
  <<: *settings
  WEIR_LISTEN: 0.0.0.0:7201
  WEIR_KAFKA_LISTEN: HOST://0.0.0.0:9092,NETWORK://0.0.0.0:19092
  WEIR_MIN_INSYNC_REPLICAS: 2

services:
  controller-1:
    <<: *controller
    environment: { <<: *settings, WEIR_NODE_ID: 1, WEIR_LISTEN: '0.0.0.0:7101' }
    volumes: ['controller-1:/var/lib/weir']
    ports: ['127.0.0.1:7401:7301']
  controller-2:
    <<: *controller
    environment: { <<: *settings, WEIR_NODE_ID: 2, WEIR_LISTEN: '0.0.0.0:7101' }
    volumes: ['controller-2:/var/lib/weir']
    ports: ['127.0.0.1:7402:7301']
  controller-3:
    <<: *controller
    environment: { <<: *settings, WEIR_NODE_ID: 3, WEIR_LISTEN: '0.0.0.0:7101' }
    volumes: ['controller-3:/var/lib/weir']
    ports: ['127.0.0.1:7403:7301']

  broker-1:
    <<: *broker
    environment:
      <<: *broker-settings
      WEIR_NODE_ID: 1
      WEIR_ADVERTISED: broker-1:7201
      WEIR_KAFKA_ADVERTISED: HOST://127.0.0.1:9092,NETWORK://broker-1:19092
    volumes: ['broker-1:/var/lib/weir']
    ports: ['127.0.0.1:9092:9092', '127.0.0.1:7301:7301']

  broker-2:
    <<: *broker
    environment:
      <<: *broker-settings
      WEIR_NODE_ID: 2
      WEIR_ADVERTISED: broker-2:7201
      WEIR_KAFKA_ADVERTISED: HOST://127.0.0.1:9093,NETWORK://broker-2:19092
    volumes: ['broker-2:/var/lib/weir']
    ports: ['127.0.0.1:9093:9092', '127.0.0.1:7302:7301']

  broker-3:
    <<: *broker
    environment:
      <<: *broker-settings
      WEIR_NODE_ID: 3
      WEIR_ADVERTISED: broker-3:7201
      WEIR_KAFKA_ADVERTISED: HOST://127.0.0.1:9094,NETWORK://broker-3:19092
    volumes: ['broker-3:/var/lib/weir']
    ports: ['127.0.0.1:9094:9092', '127.0.0.1:7303:7301']

volumes:
  controller-1:
  controller-2:
  controller-3:
  broker-1:
  broker-2:
  broker-3:
