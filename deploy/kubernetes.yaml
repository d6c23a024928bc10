# Runs a three-node gemello cluster. You need an existing Kafka cluster: set its address, and the
# hub's host name, in the ConfigMap below. See docs/operate/cluster.md.
#
#   head -c 32 /dev/urandom > hub.key          # back up this key: it decrypts all device keys
#   kubectl create secret generic gemello-key --from-file=hub.key
#   kubectl apply -f deploy/kubernetes.yaml
#   kubectl exec gemello-0 -- /gemello cluster --data /data
apiVersion: v1
kind: ConfigMap
metadata:
  name: gemello
data:
  gemello.yaml: |
    hostnames: [hub.example.com]
    log: {kafka: ["kafka:9092"], replication: 3, min_insync: 2}
    secrets: {key_file: /run/secrets/gemello/hub.key}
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
apiVersion: v1
kind: Service
metadata:
  name: gemello-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: gemello}
  ports:
    - {name: gossip, port: 7946}
    - {name: links, port: 7947}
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
    spec:
      # A node needs up to 25 seconds to hand over its partitions and devices before it exits.
      terminationGracePeriodSeconds: 40
      securityContext:
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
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
          image: gemello
          args: [--config, /etc/gemello/gemello.yaml, --cluster.listen, "$(POD_IP):7946"]
          env:
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
          ports:
            - {name: mqtts, containerPort: 8883}
            - {name: amqps, containerPort: 5671}
            - {name: https, containerPort: 443}
            - {name: gossip, containerPort: 7946}
            - {name: links, containerPort: 7947}
          readinessProbe:
            httpGet: {path: /readyz, port: https, scheme: HTTPS}
            periodSeconds: 2
            failureThreshold: 1
          resources:
            requests: {cpu: "1", memory: 1Gi}
            limits: {memory: 2Gi}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: config, mountPath: /etc/gemello}
            - {name: key, mountPath: /run/secrets/gemello}
      volumes:
        - name: config
          configMap: {name: gemello}
        - name: key
          secret: {secretName: gemello-key, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
