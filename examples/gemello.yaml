# A configuration file for a hub on one machine:
#
#   gemello serve --config examples/gemello.yaml
#
# `gemello serve --print-config` lists all keys, and docs/reference/configuration.md
# describes them.

# Put the name that devices connect to first, for example hub.example.com. With only these
# two names, the hub accepts connections from this machine only.
hostnames: [localhost, 127.0.0.1]

data: ./data

log:
  retention: 30d          # how long messages and results are kept
  retention_bytes: 20GiB  # above this size, the oldest records are deleted earlier

# The hub applies these routes and pipelines at every start.
routes:
  - name: hot
    condition: $body.temperature > 30
    endpoints: ["topic:hot"]
  - name: all             # without this route, hot messages would go to the topic hot only
    endpoints: [events]

pipelines:
  - name: recent
    delay: 5s             # how long a window waits for delayed readings
    on_late: side_output
    query: |
      SELECT deviceId, AVG(temperature) AS average, MAX(temperature) AS maximum,
             System.Timestamp() AS windowEnd
      INTO recent
      FROM devices TIMESTAMP BY time
      GROUP BY deviceId, HoppingWindow(second, 60, 5)
