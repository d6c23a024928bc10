# Runs a three-node gemello cluster, a Kafka broker and a load balancer on one machine.
# Use this setup to try out failover. It is not for production, because it does not survive the
# loss of the machine. See docs/operate/cluster.md.
#
#   make image                                 # with Docker: make image ENGINE=docker
#   head -c 32 /dev/urandom > deploy/hub.key && chmod 644 deploy/hub.key
#   podman compose -f deploy/compose.yaml up -d
#   podman compose -f deploy/compose.yaml exec node1 /gemello cluster --data /data
#
# The hub listens on ports 8883, 5671 and 443 of this machine. Its host name is hub.example.com,
# so that name must resolve to this machine for your devices and services. Rootless Podman can
# publish port 443 only after: sudo sysctl net.ipv4.ip_unprivileged_port_start=443
name: gemello

x-node: &node
  image: gemello
  restart: unless-stopped
  stop_grace_period: 40s
  depends_on:
    kafka: {condition: service_healthy}
  secrets: [hub.key]
  # Lets the node listen on port 443 without running as root. Only Docker does this by default.
  sysctls:
    net.ipv4.ip_unprivileged_port_start: 0
  command:
    - --hostname=hub.example.com
    - --kafka=kafka:9092
    - --cluster.listen=:7946
    - --secrets.key_file=/run/secrets/hub.key
    - --files.dir=/files
    - --listeners.https=:443
    - --listeners.metrics=:7081
    - --listeners.proxies=10.89.77.0/24

services:
  node1:
    <<: *node
    hostname: node1
    environment: {GEMELLO_NODE_NAME: node1, GEMELLO_CLUSTER_ADVERTISE: "node1:7946"}
    volumes: ["node1:/data", "files:/files"]
  node2:
    <<: *node
    hostname: node2
    environment: {GEMELLO_NODE_NAME: node2, GEMELLO_CLUSTER_ADVERTISE: "node2:7946"}
    volumes: ["node2:/data", "files:/files"]
  node3:
    <<: *node
    hostname: node3
    environment: {GEMELLO_NODE_NAME: node3, GEMELLO_CLUSTER_ADVERTISE: "node3:7946"}
    volumes: ["node3:/data", "files:/files"]

  balancer:
    image: docker.io/library/haproxy:3.0
    restart: unless-stopped
    depends_on: [node1, node2, node3]
    ports: ["443:8443", "5671:5671", "8883:8883"]
    volumes: ["./haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro,z"]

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
  files: # uploaded files, which all nodes share
  kafka:
