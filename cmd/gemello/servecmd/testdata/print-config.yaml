hostnames: [localhost, 127.0.0.1]
hub: plant
data: /var/lib/gemello
node:
  name: ""
log:
  kafka: ['a:9092', 'b:9092']
  listen: 127.0.0.1:9092
  advertise: ""
  listen_tls: ""
  advertise_tls: ""
  auth_file: ""
  partitions: 8
  replication: 0
  min_insync: 0
  compression: lz4
  retention: 36h
  retention_bytes: 10GiB
  sync_wait: 20ms
  max_transaction: 1h
  tls:
    enabled: false
    ca: ""
    cert: ""
    key: ""
  sasl:
    # password: '***'
    mechanism: SCRAM-SHA-512
    user: on
    password_file: ""
    token_file: ""
    token_url: ""
    scope: ""
    extensions: []
    credentials_file: ""
listeners:
  mqtts: :8883
  https: ""
  amqps: :5671
  mqtt: 127.0.0.1:1883
  postgres: ""
  admin: 127.0.0.1:7080
  metrics: ""
  plain_anywhere: false
  await_mqtt: false
  proxies: []
mqtt:
  generic: false
  broker: false
  passwords_without_tls: false
  wrap_values: false
  retention: 7d
  retention_bytes: 1GiB
  retained_memory: 0
  session_memory: 0
  max_message: 256KiB
tls:
  cert: ""
  key: ""
  ca: ""
  device_ca: ""
  device_revoked: ""
  legacy_suites: false
  local_tickets: false
secrets:
  # key: '***'
  key_file: ""
oidc:
  issuer: ""
  client_id: ""
  client_secret_file: ""
  redirect_url: ""
  ca: ""
  scopes: [openid, profile, email]
  claim: roles
  trust_email: false
  roles: []
  session: 8h
cluster:
  listen: ""
  advertise: ""
  join: []
  weight: 1
  zone: ""
  standbys: 1
  failure_timeout: 3s
commit:
  interval: 500ms
limits:
  connections: 100000
  handshakes: 1000
  http_connections: 5000
  append_bytes: 64MiB
  total_memory: 0
  memory: 320MiB
  window_memory: 256MiB
commands:
  ttl: 1h
  max_deliveries: 10
  lock: 1m
  feedback_ttl: 1h
files:
  dir: ""
  container: uploads
  account: ""
  account_key_file: ""
  hosts: []
  max_file: 5GiB
  max_device: 10GiB
  max_total: 100GiB
  keep_free: 1GiB
  upload_time: 1h
  notice_ttl: 1h
updates:
  signers: ""
  url: ""
  poll: 5m
  max_downloads: 200
archive:
  dir: ""
history:
  location: ""
  keep: 30d
  max_bytes: 10GiB
  query_timeout: 10m
  s3:
    endpoint: ""
    region: ""
    addressing: ""
    access_key: ""
    secret_key_file: ""
    session_token_file: ""
backup:
  location: ""
  every: 1h
  keep: 30d
  with_key: false
  s3:
    endpoint: ""
    region: ""
    addressing: ""
    access_key: ""
    secret_key_file: ""
    session_token_file: ""
throttle:
  preset: ""
  units: 1
  registry: ""
  connections: ""
  d2c: ""
  c2d: ""
  c2d_receive: ""
  methods: ""
  queries: ""
  twin_reads: ""
  twin_updates: ""
  jobs: ""
  configurations: ""
  registrations: ""
  device_messages: 2500/s
  device_requests: 5000/s
  device_connections: 120/min
  device_polls: 5/s
  device_registrations: 300/min
  device_compressed_values: 250000/s
edge:
  connection: ""
  hub_ca: ""
  keep_alive: 20s
  store_bytes: 1GiB
  firmware_bytes: 2GiB
  allow: []
  programs: ""
  engine: ""
ip_filter: []
logging:
  level: info
  format: text
pipelines:
  - name: temperature
    query: |
      SELECT deviceId, 'a: b' AS x
      INTO y FROM devices
    late: 5s
    out_of_order: 0s
    early: 5m
    on_late: adjust
    on_out_of_order: adjust
    on_early: side_output
    key: deviceId
    arrival: record
    repair: 0s
    so_far: false
    inputs: ""
    outputs: ""
    functions: {}
    state_ttl: 0s
    references: {}
    format: json
    delimiter: ""
    header: ""
    columns: ""
    proto: ""
    message: ""
    precision: ""
    decoder: ""
    schema: ""
    registry: ""
    shuffle_partitions: 0
sinks: []
alarms: []
bridges: []
dashboards: []
map:
  tiles: ""
  attribution: ""
latest_values: ""
routing:
  fallback: ""
  system_events: ""
  twin_activity: ""
  max_routes: 100
  max_endpoints: 10
  max_enrichments: 10
  private_webhooks: false
routes: []
enrichments: []
webhooks: []
