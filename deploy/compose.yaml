# Runs a three-node gemello cluster, a Kafka broker and a load balancer on one machine.
# Use this setup to try out failover. It is not for production, because it does not survive the
# loss of the machine. See docs/operate/cluster.md.
#
#   podman build -t gemello .                  # or: docker build -f Containerfile -t gemello .
#   head -c 32 /dev/urandom > deploy/hub.key && chmod 644 deploy/hub.key
#   podman compose -f deploy/compose.yaml up -d
#   podman compose -f deploy/compose.yaml exec node1 /gemello cluster --data /data
#
# The hub listens on ports 8883, 5671 and 443 of this machine. Its host name is hub.example.com,
# so that name must resolve to this machine for your devices and services.
name: gemello

x-node: &node
  image: gemello
  restart: unless-stopped
  stop_grace_period: 40s
  depends_on:
    kafka: {condition: service_healthy}
  secrets: [hub.key]

services:
  node1:
    <<: *node
    hostname: node1
    command: [--kafka, "kafka:9092", --hostname, hub.example.com, --cluster.listen, ":7946", --cluster.advertise, "node1:7946", --secrets.key_file, /run/secrets/hub.key, --listeners.proxies, 10.89.77.0/24]
    volumes: ["node1:/data"]
  node2:
    <<: *node
    hostname: node2
    command: [--kafka, "kafka:9092", --hostname, hub.example.com, --cluster.listen, ":7946", --cluster.advertise, "node2:7946", --secrets.key_file, /run/secrets/hub.key, --listeners.proxies, 10.89.77.0/24]
    volumes: ["node2:/data"]
  node3:
    <<: *node
    hostname: node3
    command: [--kafka, "kafka:9092", --hostname, hub.example.com, --cluster.listen, ":7946", --cluster.advertise, "node3:7946", --secrets.key_file, /run/secrets/hub.key, --listeners.proxies, 10.89.77.0/24]
    volumes: ["node3:/data"]

  balancer:
    image: docker.io/library/haproxy:3.0
    restart: unless-stopped
    depends_on: [node1, node2, node3]
    ports: ["443:8443", "5671:5671", "8883:8883"]
    volumes: ["./haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro"]

  kafka:
    image: docker.io/apache/kafka:4.0.0
    restart: unless-stopped
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:9092
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: 1
      KAFKA_LOG_DIRS: /var/lib/kafka/data
    volumes: ["kafka:/var/lib/kafka/data"]
    healthcheck:
      test: [CMD, /opt/kafka/bin/kafka-broker-api-versions.sh, --bootstrap-server, "localhost:9092"]
      interval: 5s
      retries: 20

networks:
  default:
    ipam:
      config: [{subnet: 10.89.77.0/24}]

secrets:
  hub.key:
    file: ./hub.key

volumes:
  node1:
  node2:
  node3:
  kafka:
