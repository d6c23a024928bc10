# Tests of alerts.yml. Run them with: promtool test rules alerts_test.yml
# Each series has one sample per minute.
rule_files:
  - alerts.yml

evaluation_interval: 1m

tests:
  - name: no node answers
    interval: 1m
    input_series:
      - series: up{job="gemello", instance="a:7081"}
        values: 0x10
      - series: up{job="gemello", instance="b:7081"}
        values: 0x10
    alert_rule_test:
      - alertname: GemelloHubDown
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: gemello}
            exp_annotations:
              summary: 'Prometheus cannot scrape any node of gemello.'
              runbook_url: &runbook https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

  - name: the targets of a hub have disappeared
    interval: 1m
    input_series:
      - series: gemello_build_info{job="iot", instance="a:7081"}
        values: 1 1 stale
    alert_rule_test:
      - alertname: GemelloHubDown
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: iot}
            exp_annotations:
              summary: 'Prometheus cannot scrape any node of iot.'
              runbook_url: *runbook

  - name: a node has crashed
    interval: 1m
    input_series:
      - series: gemello_cluster_nodes_expected{job="gemello", instance="a:7081"}
        values: 3x10
      - series: gemello_cluster_nodes_live{job="gemello", instance="a:7081"}
        values: 3 2x9
    alert_rule_test:
      - alertname: GemelloNodeMissing
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello}
            exp_annotations:
              summary: 'gemello has lost contact with 1 of its nodes.'
              runbook_url: *runbook

  - name: a running node is not a target
    interval: 1m
    input_series:
      - series: gemello_cluster_nodes_live{job="gemello", instance="a:7081"}
        values: 2x20
      - series: gemello_build_info{job="gemello", instance="a:7081"}
        values: 1x20
    alert_rule_test:
      - alertname: GemelloNodeNotScraped
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello}
            exp_annotations:
              summary: 'Prometheus does not scrape 1 of the running nodes of gemello.'
              runbook_url: *runbook

  - name: a node does not finish starting
    interval: 1m
    input_series:
      - series: gemello_health_ready{job="gemello", instance="a:7081"}
        values: 0x10
    alert_rule_test:
      - alertname: GemelloNodeNotReady
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, job: gemello, instance: "a:7081"}
            exp_annotations:
              summary: 'Node a:7081 cannot serve clients.'
              runbook_url: *runbook

  - name: a node is cut off
    interval: 1m
    input_series:
      - series: gemello_cluster_stepped_aside{job="gemello", instance="a:7081"}
        values: 0 1x9
    alert_rule_test:
      - alertname: GemelloNodeSteppedAside
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello, instance: "a:7081"}
            exp_annotations:
              summary: 'Node a:7081 has stopped serving devices because of a network split.'
              runbook_url: *runbook

  - name: the log does not respond
    interval: 1m
    input_series:
      - series: gemello_health_component_status{job="gemello", instance="a:7081", component="log"}
        values: 0 2x9
      - series: gemello_health_component_status{job="gemello", instance="a:7081", component="intake"}
        values: 0 2x9
    alert_rule_test:
      - alertname: GemelloLogUnavailable
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, job: gemello, instance: "a:7081"}
            exp_annotations:
              summary: 'Node a:7081 cannot write to the log, so it acknowledges no messages.'
              runbook_url: *runbook

  - name: a disk is filling up
    interval: 1m
    input_series:
      - series: gemello_disk_free_bytes{job="gemello", instance="a:7081"}
        values: 2147483648x20
      - series: gemello_disk_size_bytes{job="gemello", instance="a:7081"}
        values: 107374182400x20
    alert_rule_test:
      - alertname: GemelloDiskLow
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello, instance: "a:7081"}
            exp_annotations:
              summary: 'Node a:7081 has only 2GiB of free disk space.'
              runbook_url: *runbook

  - name: the disk of a cluster node is full
    interval: 1m
    input_series:
      - series: gemello_health_component_status{job="gemello", instance="a:7081", component="disk"}
        values: 0 1x9
    alert_rule_test:
      - alertname: GemelloDiskUnwritable
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, job: gemello, instance: "a:7081", component: disk}
            exp_annotations:
              summary: 'Node a:7081 cannot write to its data directory.'
              runbook_url: *runbook

  - name: memory is low
    interval: 1m
    input_series:
      - series: gemello_health_component_status{job="gemello", instance="a:7081", component="memory"}
        values: 1x20
      - series: gemello_health_component_status{job="gemello", instance="a:7081", component="server certificate /etc/gemello/tls.crt"}
        values: 1x20
      - series: gemello_health_component_status{job="gemello", instance="a:7081", component="node b"}
        values: 2x20
    alert_rule_test:
      - alertname: GemelloComponentUnhealthy
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello, instance: "a:7081", component: memory}
            exp_annotations:
              summary: 'The component "memory" of node a:7081 is unhealthy.'
              runbook_url: *runbook

  - name: the embedded log is damaged
    interval: 1m
    input_series:
      - series: gemello_health_component_status{job="gemello", instance="a:7081", component="log"}
        values: 1x20
    alert_rule_test:
      - alertname: GemelloComponentUnhealthy
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello, instance: "a:7081", component: log}
            exp_annotations:
              summary: 'The component "log" of node a:7081 is unhealthy.'
              runbook_url: *runbook

  - name: an upgrade was not finished
    interval: 1m
    input_series:
      - series: gemello_build_info{job="gemello", instance="a:7081", version="v1.0.0"}
        values: 1x70
      - series: gemello_build_info{job="gemello", instance="b:7081", version="v1.1.0"}
        values: 1x70
    alert_rule_test:
      - alertname: GemelloVersionsDiffer
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello}
            exp_annotations:
              summary: 'The nodes of gemello run 2 different versions.'
              runbook_url: *runbook

  - name: a certificate for 90 days has 10 days left
    interval: 1m
    input_series:
      - series: gemello_certificate_expiry_timestamp_seconds{job="gemello", instance="a:7081", role="server", subject="hub.example.com", serial="1f"}
        values: 865200x30
      - series: gemello_certificate_start_timestamp_seconds{job="gemello", instance="a:7081", role="server", subject="hub.example.com", serial="1f"}
        values: -6910800x30
    alert_rule_test:
      - alertname: GemelloCertificateExpiresSoon
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello, instance: "a:7081", role: server, subject: hub.example.com, serial: "1f"}
            exp_annotations:
              summary: 'The server certificate "hub.example.com" of node a:7081 expires in 10d 0h 0m 0s.'
              runbook_url: *runbook

  - name: a certificate expires
    interval: 1m
    input_series:
      - series: gemello_certificate_expiry_timestamp_seconds{job="gemello", instance="a:7081", role="server", subject="hub.example.com", serial="1f"}
        values: 120x10
    alert_rule_test:
      - alertname: GemelloCertificateExpired
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: gemello, instance: "a:7081", role: server, subject: hub.example.com, serial: "1f"}
            exp_annotations:
              summary: 'The server certificate "hub.example.com" of node a:7081 has expired.'
              runbook_url: *runbook

  - name: devices do not renew, and their CA has 60 days left
    interval: 1m
    input_series:
      - series: gemello_device_certificates{job="gemello", instance="a:7081", state="overdue"}
        values: 3x30
      - series: gemello_device_certificates{job="gemello", instance="b:7081", state="overdue"}
        values: 3x30
      - series: gemello_device_certificates{job="gemello", instance="a:7081", state="expired"}
        values: 2x30
      - series: gemello_device_ca_expiry_timestamp_seconds{job="gemello", instance="a:7081"}
        values: 5184000x30
    alert_rule_test:
      - alertname: GemelloDeviceCertificatesExpireSoon
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello}
            exp_annotations:
              summary: '3 devices of gemello have not renewed a certificate that expires soon.'
              runbook_url: *runbook
      - alertname: GemelloDeviceCertificatesExpired
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello}
            exp_annotations:
              summary: 'The certificates of 2 devices of gemello have expired.'
              runbook_url: *runbook
      - alertname: GemelloDeviceCAExpiresSoon
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello}
            exp_annotations:
              summary: 'The CA for the devices of gemello has less than 90 days left.'
              runbook_url: *runbook

  - name: no node takes over
    interval: 1m
    input_series:
      - series: gemello_cluster_partitions_without_owner{job="gemello", instance="a:7081"}
        values: 0 3x9
      - series: gemello_cluster_partitions_without_owner{job="gemello", instance="b:7081"}
        values: 0 3x9
    alert_rule_test:
      - alertname: GemelloPartitionsWithoutOwner
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, job: gemello}
            exp_annotations:
              summary: 'No node owns 3 of the partitions of gemello.'
              runbook_url: *runbook

  - name: an owner has stalled
    interval: 1m
    input_series:
      - series: gemello_cluster_partitions_unavailable{job="gemello", instance="a:7081"}
        values: 0 2x9
      - series: gemello_cluster_partitions_without_owner{job="gemello", instance="a:7081"}
        values: 0x10
    alert_rule_test:
      - alertname: GemelloPartitionsUnavailable
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, job: gemello}
            exp_annotations:
              summary: 'The owners of 2 of the partitions of gemello do not serve requests.'
              runbook_url: *runbook

  - name: one of two nodes is left
    interval: 1m
    input_series:
      - series: gemello_cluster_partitions_without_copy{job="gemello", instance="a:7081"}
        values: 0 8x19
    alert_rule_test:
      - alertname: GemelloPartitionsWithoutCopy
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello}
            exp_annotations:
              summary: 'No node keeps a standby copy of 8 of the partitions of gemello.'
              runbook_url: *runbook

  - name: a partition cannot start
    interval: 1m
    input_series:
      - series: gemello_health_component_status{job="gemello", instance="a:7081", component="pipelines gemello.p.readings.0"}
        values: 2x10
      - series: gemello_health_component_status{job="gemello", instance="a:7081", component="devices gemello.d.0"}
        values: 0x10
    alert_rule_test:
      - alertname: GemelloPartitionFailing
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, job: gemello, instance: "a:7081"}
            exp_annotations:
              summary: 'Node a:7081 cannot process some of the partitions that it owns.'
              runbook_url: *runbook

  - name: pipelines are too slow
    interval: 1m
    input_series:
      - series: gemello_core_lag_records{job="gemello", instance="a:7081", core="pipelines", partition="0"}
        values: 50000x30
      - series: gemello_core_records_in_total{job="gemello", instance="a:7081", core="pipelines"}
        values: 0+6000x30
    alert_rule_test:
      - alertname: GemelloProcessingBehind
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello, core: pipelines}
            exp_annotations:
              summary: 'The pipelines of gemello are 50k records behind their input.'
              runbook_url: *runbook

  - name: a window is longer than the retention
    interval: 1m
    input_series:
      - series: gemello_core_input_retention_broken{job="gemello", instance="a:7081", core="pipelines", partition="0"}
        values: 0 1x9
    alert_rule_test:
      - alertname: GemelloRetentionTooShort
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello}
            exp_annotations:
              summary: 'The log of gemello has deleted records that are needed to rebuild the state of a partition.'
              runbook_url: *runbook

  - name: the result topic was deleted
    interval: 1m
    input_series:
      - series: gemello_pipe_suspended{job="gemello", instance="a:7081", pipeline="temperature", partition="0"}
        values: 0 1x9
    alert_rule_test:
      - alertname: GemelloPipelineSuspended
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, job: gemello, pipeline: temperature}
            exp_annotations:
              summary: 'Pipeline temperature of gemello is suspended and writes no rows.'
              runbook_url: *runbook

  - name: one pipeline can read nothing, and another adjusts a trace of its input
    interval: 1m
    input_series:
      - series: gemello_pipe_affected_records{job="gemello", instance="a:7081", pipeline="copy", partition="0", kind="unreadable"}
        values: 60x10 stale
      - series: gemello_pipe_affected_records{job="gemello", instance="b:7081", pipeline="copy", partition="1", kind="unreadable"}
        values: 60x15
      - series: gemello_pipe_affected_records{job="gemello", instance="a:7081", pipeline="busy", partition="0", kind="late"}
        values: 200x15
      - series: gemello_pipe_records_total{job="gemello", instance="a:7081", pipeline="busy", partition="0", result="in"}
        values: 0+100000x15
    alert_rule_test:
      - alertname: GemelloPipelineInputAffected
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello, pipeline: copy}
            exp_annotations:
              summary: 'Pipeline copy of gemello has changed or left out 120 records or values in 10 minutes.'
              runbook_url: *runbook
      - alertname: GemelloPipelineInputAffected
        eval_time: 13m

  - name: one table stays outdated, and another awaits a repair
    interval: 1m
    input_series:
      - series: gemello_table_doubtful_ranges{job="gemello", instance="a:7081", table="costs", state="outdated"}
        values: 1x70
      - series: gemello_table_doubtful_ranges{job="gemello", instance="b:7081", table="costs", state="outdated"}
        values: 1x70
      - series: gemello_table_doubtful_ranges{job="gemello", instance="a:7081", table="energy", state="pending"}
        values: 2x70
    alert_rule_test:
      - alertname: GemelloRowsInDoubt
        eval_time: 59m
      - alertname: GemelloRowsInDoubt
        eval_time: 61m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello, table: costs, state: outdated}
            exp_annotations:
              summary: 'The table costs of gemello has outdated rows.'
              runbook_url: *runbook

  - name: a consumer has stopped
    interval: 1m
    input_series:
      - series: gemello_consumer_lag_seconds{job="gemello", instance="a:7081", group="archive", topic="gemello.events"}
        values: 0+60x40
      - series: gemello_consumer_lag_seconds{job="gemello", instance="a:7081", group="console-consumer-17", topic="gemello.events"}
        values: 0+60x40
    alert_rule_test:
      - alertname: GemelloConsumerBehind
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello, group: archive, topic: gemello.events}
            exp_annotations:
              summary: 'Consumer group archive is 30m 0s behind on topic gemello.events.'
              runbook_url: *runbook

  - name: a database is down until retention passes its sink, and another sink is paused
    interval: 1m
    input_series:
      - series: gemello_sink_up{job="gemello", instance="a:7081", sink="warehouse"}
        values: 1 0x30
      - series: gemello_sink_paused{job="gemello", instance="a:7081", sink="warehouse"}
        values: 0x31
      - series: gemello_sink_up{job="gemello", instance="a:7081", sink="archive"}
        values: 0x31
      - series: gemello_sink_paused{job="gemello", instance="a:7081", sink="archive"}
        values: 1x31
      - series: gemello_sink_retention_used_ratio{job="gemello", instance="a:7081", sink="warehouse"}
        values: 0x10 0.75x10 1x10
      - series: gemello_sink_lost_records{job="gemello", instance="a:7081", sink="warehouse"}
        values: 0x25 40x6
    alert_rule_test:
      - alertname: GemelloSinkDown
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello, sink: warehouse}
            exp_annotations:
              summary: 'Sink warehouse of gemello cannot deliver its records.'
              runbook_url: *runbook
      - alertname: GemelloSinkNearRetention
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello, sink: warehouse}
            exp_annotations:
              summary: 'Sink warehouse of gemello is behind by 75% of the retention of its topic.'
              runbook_url: *runbook
      - alertname: GemelloSinkLostRecords
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical, job: gemello, sink: warehouse}
            exp_annotations:
              summary: 'Retention deleted up to 40 records before sink warehouse of gemello delivered them.'
              runbook_url: *runbook

  - name: the log is set back
    interval: 1m
    input_series:
      - series: 'gemello_log_set_back_timestamp_seconds{job="gemello", instance="a"}'
        values: '0x4 300x5'
    alert_rule_test:
      - alertname: GemelloLogSetBack
        eval_time: 3m
      - alertname: GemelloLogSetBack
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, job: gemello}
            exp_annotations:
              summary: 'The log of gemello has lost acknowledged records.'
              runbook_url: *runbook

  - name: a table rejects all rows for a while
    interval: 1m
    input_series:
      - series: gemello_sink_rejecting{job="gemello", instance="a:7081", sink="warehouse"}
        values: 0 1 1 1 0 0
    alert_rule_test:
      - alertname: GemelloSinkRejecting
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello, sink: warehouse}
            exp_annotations:
              summary: 'The records of sink warehouse of gemello are all becoming dead letters.'
              runbook_url: *runbook
      - alertname: GemelloSinkRejecting
        eval_time: 5m

  - name: the disk for backups is full
    interval: 1m
    input_series:
      - series: gemello_backup_problem{job="gemello", instance="a:7081", problem="failing"}
        values: 1x20
      - series: gemello_backup_problem{job="gemello", instance="a:7081", problem="overdue"}
        values: 0x20
    alert_rule_test:
      - alertname: GemelloBackupProblem
        eval_time: 10m
      - alertname: GemelloBackupProblem
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello, problem: failing}
            exp_annotations:
              summary: 'The scheduled backups of gemello are failing.'
              runbook_url: *runbook

  - name: the bucket of the history is down for a while, and has lost a file
    interval: 1m
    input_series:
      - series: gemello_history_waiting{job="gemello", instance="a:7081"}
        values: 1x20 0x10
      - series: gemello_history_damaged_files{job="gemello", instance="a:7081"}
        values: 0x20 1x10
    alert_rule_test:
      - alertname: GemelloHistoryWaiting
        eval_time: 10m
      - alertname: GemelloHistoryWaiting
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello}
            exp_annotations:
              summary: 'gemello cannot copy new messages to its history.'
              runbook_url: *runbook
      - alertname: GemelloHistoryDamaged
        eval_time: 20m
      - alertname: GemelloHistoryDamaged
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello}
            exp_annotations:
              summary: 'The history of gemello has damaged or missing files.'
              runbook_url: *runbook

  - name: a receiver is down
    interval: 1m
    input_series:
      - series: gemello_webhook_post_failures_total{job="gemello", instance="a:7081", webhook="pager"}
        values: 1+2x20
    alert_rule_test:
      - alertname: GemelloWebhookFailing
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello, webhook: pager}
            exp_annotations:
              summary: 'Posts to webhook pager of gemello keep failing.'
              runbook_url: *runbook

  - name: a receiver is too slow
    interval: 1m
    input_series:
      - series: gemello_webhook_lag_seconds{job="gemello", instance="a:7081", webhook="pager"}
        values: 0+60x40
    alert_rule_test:
      - alertname: GemelloWebhookBehind
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello, webhook: pager}
            exp_annotations:
              summary: 'Messages have been waiting 30m 0s for webhook pager of gemello.'
              runbook_url: *runbook

  - name: a gateway and one of its modules drop messages
    interval: 1m
    input_series:
      - series: gemello_edge_dropped_messages_total{job="gemello", instance="gw1:7081", reason="store_full"}
        values: 5x5 9x5
      - series: gemello_edge_dropped_messages_total{job="gemello", instance="gw1:7081", reason="expired"}
        values: 7x11
      - series: gemello_edge_dropped_messages_total{job="gemello", instance="gw1:7081", reason="no_route"}
        values: 0+100x11
      - series: gemello_edge_input_dropped_total{job="gemello", instance="gw1:7081", module="filter", input="in", reason="expired"}
        values: 0x5 3x5
    alert_rule_test:
      - alertname: GemelloEdgeDropsMessages
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: gemello, instance: 'gw1:7081', reason: store_full}
            exp_annotations:
              summary: 'Gateway gw1:7081 has dropped messages for the hub (store_full).'
              runbook_url: *runbook
      - alertname: GemelloEdgeInputDropsMessages
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello, instance: 'gw1:7081', module: filter}
            exp_annotations:
              summary: 'Gateway gw1:7081 has dropped messages that waited for module filter.'
              runbook_url: *runbook

  - name: retention overtakes an MQTT session
    interval: 1m
    input_series:
      - series: gemello_pubsub_lost_total{job="gemello", instance="a:7081"}
        values: 0x5 3x30
    alert_rule_test:
      - alertname: GemelloMQTTLostMessages
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello}
            exp_annotations:
              summary: 'The MQTT broker of gemello has deleted queued messages before their subscribers got them.'
              runbook_url: *runbook
      - alertname: GemelloMQTTLostMessages
        eval_time: 30m

  - name: the backlog of one gateway grows quickly, and that of another gateway slowly
    interval: 1m
    input_series:
      - series: gemello_edge_backlog_bytes{job="gemello", instance="gw1:7081", priority="0"}
        values: 0+5000000x30
      - series: gemello_edge_store_limit_bytes{job="gemello", instance="gw1:7081"}
        values: 1073741824x30
      - series: gemello_edge_backlog_bytes{job="gemello", instance="gw2:7081", priority="0"}
        values: 0+50000x30
      - series: gemello_edge_store_limit_bytes{job="gemello", instance="gw2:7081"}
        values: 1073741824x30
    alert_rule_test:
      - alertname: GemelloEdgeBacklogGrowing
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello, instance: 'gw1:7081'}
            exp_annotations:
              summary: 'The backlog of gateway gw1:7081 is growing and will fill its store within 6 hours.'
              runbook_url: *runbook

  - name: a broker is down
    interval: 1m
    input_series:
      - series: gemello_bridge_connected{job="gemello", instance="a:7081", bridge="plant"}
        values: 1 0x9
      - series: gemello_bridge_standby{job="gemello", instance="a:7081", bridge="plant"}
        values: 0x10
      - series: gemello_bridge_connected{job="gemello", instance="b:7081", bridge="plant"}
        values: 0x10
      - series: gemello_bridge_standby{job="gemello", instance="b:7081", bridge="plant"}
        values: 1x10
    alert_rule_test:
      - alertname: GemelloBridgeDisconnected
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello, instance: "a:7081", bridge: plant}
            exp_annotations:
              summary: 'Bridge plant of node a:7081 is not connected to its MQTT broker.'
              runbook_url: *runbook

  - name: a campaign halts, moves to another node, and is resumed
    interval: 1m
    input_series:
      - series: gemello_campaign_status{job="gemello", instance="a:7081", campaign="fw-2", status="halted"}
        values: 0 1 1 stale
      - series: gemello_campaign_status{job="gemello", instance="b:7081", campaign="fw-2", status="halted"}
        values: _ _ _ _ 1 1 0x5
    alert_rule_test:
      - alertname: GemelloCampaignHalted
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, job: gemello, campaign: fw-2}
            exp_annotations:
              summary: 'Update campaign fw-2 has halted.'
              runbook_url: *runbook
      - alertname: GemelloCampaignHalted
        eval_time: 9m
        exp_alerts: []

  # In the following situations, no alert fires at any time.
  - name: a node is drained and stays in the list of targets
    interval: 1m
    input_series:
      - series: up{job="gemello", instance="a:7081"}
        values: 1x90
      - series: up{job="gemello", instance="b:7081"}
        values: 1 1 0x88
      - series: gemello_build_info{job="gemello", instance="a:7081"}
        values: 1x90
      - series: gemello_build_info{job="gemello", instance="b:7081"}
        values: 1 1 stale
      - series: gemello_health_ready{job="gemello", instance="b:7081"}
        values: 1 0 stale
      - series: gemello_cluster_nodes_expected{job="gemello", instance="a:7081"}
        values: 2 2 1x88
      - series: gemello_cluster_nodes_live{job="gemello", instance="a:7081"}
        values: 2 2 1x88
      - series: gemello_cluster_partitions_without_copy{job="gemello", instance="a:7081"}
        values: 0 8 0x88
    promql_expr_test: &silence
      - expr: last_over_time(ALERTS{alertstate="firing"}[90m])
        eval_time: 90m
        exp_samples: []

  - name: a certificate for 6 days has 3 days left
    interval: 1m
    input_series:
      - series: gemello_certificate_expiry_timestamp_seconds{job="gemello", instance="a:7081", role="server", subject="hub.example.com", serial="1f"}
        values: 259200x90
      - series: gemello_certificate_start_timestamp_seconds{job="gemello", instance="a:7081", role="server", subject="hub.example.com", serial="1f"}
        values: -259200x90
    promql_expr_test: *silence

  - name: a device renews a few minutes late, and its CA has a year left
    interval: 1m
    input_series:
      - series: gemello_device_certificates{job="gemello", instance="a:7081", state="valid"}
        values: 50x90
      - series: gemello_device_certificates{job="gemello", instance="a:7081", state="overdue"}
        values: 0 1x5 0x84
      - series: gemello_device_ca_expiry_timestamp_seconds{job="gemello", instance="a:7081"}
        values: 31536000x90
    promql_expr_test: *silence

  - name: a small disk is half empty, and a large disk has 100 GiB left
    interval: 1m
    input_series:
      - series: gemello_disk_free_bytes{job="gemello", instance="a:7081"}
        values: 1073741824x90
      - series: gemello_disk_size_bytes{job="gemello", instance="a:7081"}
        values: 2147483648x90
      - series: gemello_disk_free_bytes{job="gemello", instance="b:7081"}
        values: 107374182400x90
      - series: gemello_disk_size_bytes{job="gemello", instance="b:7081"}
        values: 1099511627776x90
    promql_expr_test: *silence

  - name: a busy hub is one second behind
    interval: 1m
    input_series:
      - series: gemello_core_lag_records{job="gemello", instance="a:7081", core="pipelines", partition="0"}
        values: 50000x90
      - series: gemello_core_records_in_total{job="gemello", instance="a:7081", core="pipelines"}
        values: 0+3000000x90
    promql_expr_test: *silence

  - name: a post to a webhook fails once
    interval: 1m
    input_series:
      - series: gemello_webhook_post_failures_total{job="gemello", instance="a:7081", webhook="pager"}
        values: 1 1 2x88
    promql_expr_test: *silence
