# Runs a three-node gemello cluster. You need an existing Kafka cluster: set its address, and the
# hub's host name, in the ConfigMap below, and set the image in the StatefulSet.
# See docs/operate/kubernetes.md. The Helm chart in deploy/helm/gemello has more options.
#
#   head -c 32 /dev/urandom > hub.key          # back up this key: it decrypts all device keys
#   kubectl create secret generic gemello-key --from-file=hub.key
#   kubectl apply -f deploy/kubernetes.yaml
#   kubectl exec gemello-0 -- /gemello cluster --data /data
#
# The hub refuses file uploads until the nodes have shared file storage. If devices upload files,
# create a ReadWriteMany claim named gemello-files, and uncomment the three lines marked "uploads".
apiVersion: v1
kind: ConfigMap
metadata:
  name: gemello
data:
  gemello.yaml: |
    hostnames: [hub.example.com]
    log: {kafka: ["kafka:9092"], replication: 3, min_insync: 2}
    secrets: {key_file: /run/secrets/gemello/hub.key}
    listeners: {mqtts: ":8883", amqps: ":5671", https: ":443", metrics: ":7081"}
    # files: {dir: /files/blobs} # uploads
---
# Devices and back-end services connect to this Service.
apiVersion: v1
kind: Service
metadata:
  name: gemello
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local # preserves the clients' IP addresses
  selector: {app: gemello}
  ports:
    - {name: mqtts, port: 8883}
    - {name: amqps, port: 5671}
    - {name: https, port: 443}
---
# This Service lists every pod, ready or not, so that Prometheus also scrapes nodes in trouble.
apiVersion: v1
kind: Service
metadata:
  name: gemello-nodes
  labels: {app: gemello}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: gemello}
  ports:
    - {name: gossip, port: 7946}
    - {name: links, port: 7947}
    - {name: metrics, port: 7081}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: gemello
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: gemello}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: gemello
spec:
  serviceName: gemello-nodes
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: gemello}
  template:
    metadata:
      labels: {app: gemello}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "7081"
    spec:
      # A node needs up to 25 seconds to hand over its partitions and devices before it exits.
      terminationGracePeriodSeconds: 40
      # The variables that describe the Service gemello would look like configuration keys.
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        # Without this policy, Kubernetes changes the mode of every file each time it mounts the volume.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
        # Lets the node listen on port 443 without running as root.
        sysctls:
          - {name: net.ipv4.ip_unprivileged_port_start, value: "0"}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: gemello}
      containers:
        - name: gemello
          image: gemello:latest
          imagePullPolicy: IfNotPresent # also finds an image that was loaded into the cluster directly
          args:
            - --config=/etc/gemello/gemello.yaml
            - --node.name=$(POD_NAME)
            # The brackets are required for an IPv6 address, and allowed for an IPv4 address.
            - --cluster.listen=[$(POD_IP)]:7946
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
          ports:
            - {name: mqtts, containerPort: 8883}
            - {name: amqps, containerPort: 5671}
            - {name: https, containerPort: 443}
            - {name: metrics, containerPort: 7081}
            - {name: gossip, containerPort: 7946}
            - {name: gossip-udp, containerPort: 7946, protocol: UDP}
            - {name: links, containerPort: 7947}
          # /livez answers while a node waits for Kafka or recovers, so no startup probe is needed.
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 3
            failureThreshold: 2
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            requests: {cpu: "1", memory: 1Gi}
            limits: {memory: 2Gi}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: config, mountPath: /etc/gemello, readOnly: true}
            - {name: key, mountPath: /run/secrets/gemello, readOnly: true}
            # - {name: files, mountPath: /files} # uploads
      volumes:
        - name: config
          configMap: {name: gemello}
        - name: key
          secret: {secretName: gemello-key, defaultMode: 0440}
        # - {name: files, persistentVolumeClaim: {claimName: gemello-files}} # uploads
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
