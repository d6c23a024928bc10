# Prometheus alert rules for gemello. docs/operate/troubleshooting.md says what to do about each
# alert. The rules expect one scrape job for each hub, with every node of the hub as a target.
#
# After a change, run: promtool test rules alerts_test.yml
groups:
  - name: gemello.nodes
    rules:
      # The second condition finds a hub whose targets have disappeared from service discovery, or
      # whose job has another name.
      - alert: GemelloHubDown
        expr: |
          max by (job) (up{job=~".*gemello.*"}) == 0
          or
          (group by (job) (last_over_time(gemello_build_info[6h])) unless group by (job) (gemello_build_info))
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'Prometheus cannot scrape any node of {{ $labels.job }}.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      # A node that was drained is no longer expected, so it causes no alert, unlike with up == 0.
      - alert: GemelloNodeMissing
        expr: max by (job) (gemello_cluster_nodes_expected - gemello_cluster_nodes_live) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }} has lost contact with {{ $value }} of its nodes.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloNodeNotScraped
        expr: max by (job) (gemello_cluster_nodes_live) - count by (job) (gemello_build_info) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Prometheus does not scrape {{ $value }} of the running nodes of {{ $labels.job }}.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloNodeNotReady
        expr: gemello_health_ready == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'Node {{ $labels.instance }} cannot serve clients.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloNodeSteppedAside
        expr: gemello_cluster_stepped_aside == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.instance }} has stopped serving devices because of a network split.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloLogUnavailable
        expr: max by (job, instance) (gemello_health_component_status{component=~"log|intake"}) == 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Node {{ $labels.instance }} cannot write to the log, so it acknowledges no messages.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloDiskLow
        expr: |
          gemello_disk_free_bytes < 5 * 1024 ^ 3
          and
          gemello_disk_free_bytes / gemello_disk_size_bytes < 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.instance }} has only {{ $value | humanize1024 }}B of free disk space.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloDiskUnwritable
        expr: gemello_health_component_status{component="disk"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Node {{ $labels.instance }} cannot write to its data directory.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      # This rule covers the components that have no alert of their own.
      - alert: GemelloComponentUnhealthy
        expr: |
          gemello_health_component_status{
            component!~"process|disk|log|intake|network|partitions|(node|devices|pipelines|bridge) .*",
            component!~"(server certificate|CA|previous CA certificate|device CA .* in) .*"
          } > 0
          or
          gemello_health_component_status{component="log"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The component "{{ $labels.component }}" of node {{ $labels.instance }} is unhealthy.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloVersionsDiffer
        expr: count by (job) (group by (job, version) (gemello_build_info)) > 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: 'The nodes of {{ $labels.job }} run {{ $value }} different versions.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

  - name: gemello.certificates
    rules:
      # The second condition spares a short-lived certificate until its renewal is overdue.
      - alert: GemelloCertificateExpiresSoon
        expr: |
          0 < gemello_certificate_expiry_timestamp_seconds - time() < 21 * 86400
          and
          gemello_certificate_expiry_timestamp_seconds - time()
            < (gemello_certificate_expiry_timestamp_seconds - gemello_certificate_start_timestamp_seconds) / 4
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The {{ $labels.role }} certificate "{{ $labels.subject }}" of node {{ $labels.instance }} expires in {{ $value | humanizeDuration }}.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloCertificateExpired
        expr: gemello_certificate_expiry_timestamp_seconds <= time()
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'The {{ $labels.role }} certificate "{{ $labels.subject }}" of node {{ $labels.instance }} has expired.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      # A device renews after two thirds of the validity, and is overdue after three quarters.
      - alert: GemelloDeviceCertificatesExpireSoon
        expr: max by (job) (gemello_device_certificates{state="overdue"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} devices of {{ $labels.job }} have not renewed a certificate that expires soon.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloDeviceCertificatesExpired
        expr: max by (job) (gemello_device_certificates{state="expired"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The certificates of {{ $value }} devices of {{ $labels.job }} have expired.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloDeviceCAExpiresSoon
        expr: max by (job) (gemello_device_ca_expiry_timestamp_seconds) - time() < 90 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The CA for the devices of {{ $labels.job }} has less than 90 days left.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

  - name: gemello.partitions
    rules:
      - alert: GemelloPartitionsWithoutOwner
        expr: max by (job) (gemello_cluster_partitions_without_owner) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'No node owns {{ $value }} of the partitions of {{ $labels.job }}.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloPartitionsUnavailable
        expr: max by (job) (gemello_cluster_partitions_unavailable - gemello_cluster_partitions_without_owner) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'The owners of {{ $value }} of the partitions of {{ $labels.job }} do not serve requests.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloPartitionsWithoutCopy
        expr: max by (job) (gemello_cluster_partitions_without_copy) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'No node keeps a standby copy of {{ $value }} of the partitions of {{ $labels.job }}.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloPartitionFailing
        expr: count by (job, instance) (gemello_health_component_status{component=~"(devices|pipelines) .*"} == 2)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'Node {{ $labels.instance }} cannot process some of the partitions that it owns.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      # The backlog must be large, and must also take more than a minute to process.
      - alert: GemelloProcessingBehind
        expr: |
          sum by (job, core) (gemello_core_lag_records) > 10000
          and
          sum by (job, core) (gemello_core_lag_records) > 60 * sum by (job, core) (rate(gemello_core_records_in_total[5m]))
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The {{ $labels.core }} of {{ $labels.job }} are {{ $value | humanize }} records behind their input.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloRetentionTooShort
        expr: max by (job) (gemello_core_input_retention_broken) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The log of {{ $labels.job }} has deleted records that are needed to rebuild the state of a partition.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

  - name: gemello.messages
    rules:
      - alert: GemelloPipelineSuspended
        expr: max by (job, pipeline) (gemello_pipe_suspended) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Pipeline {{ $labels.pipeline }} of {{ $labels.job }} is suspended and writes no rows.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloPipelineInputAffected
        expr: |
          sum by (job, pipeline) (gemello_pipe_affected_records) >= 100
          unless sum by (job, pipeline) (gemello_pipe_affected_records) * 1000
            <= sum by (job, pipeline) (increase(gemello_pipe_records_total{result="in"}[10m]))
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Pipeline {{ $labels.pipeline }} of {{ $labels.job }} has changed or left out {{ $value }} records or values in 10 minutes.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      # The hub repairs pending windows by itself, but the other states need the owner.
      - alert: GemelloRowsInDoubt
        expr: max by (job, table, state) (gemello_table_doubtful_ranges{state!="pending"}) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: 'The table {{ $labels.table }} of {{ $labels.job }} has {{ $labels.state }} rows.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      # Each run of kafka-console-consumer leaves a group behind that nobody reads with again.
      - alert: GemelloConsumerBehind
        expr: max by (job, group, topic) (gemello_consumer_lag_seconds{group!~"console-consumer-.*"}) > 900
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Consumer group {{ $labels.group }} is {{ $value | humanizeDuration }} behind on topic {{ $labels.topic }}.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloSinkDown
        expr: max by (job, sink) (gemello_sink_up + gemello_sink_paused) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Sink {{ $labels.sink }} of {{ $labels.job }} cannot deliver its records.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloSinkRejecting
        expr: max by (job, sink) (gemello_sink_rejecting) == 1
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: 'The records of sink {{ $labels.sink }} of {{ $labels.job }} are all becoming dead letters.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloSinkNearRetention
        expr: max by (job, sink) (gemello_sink_retention_used_ratio) >= 0.5
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'Sink {{ $labels.sink }} of {{ $labels.job }} is behind by {{ $value | humanizePercentage }} of the retention of its topic.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloLogSetBack
        expr: time() - max by (job) (gemello_log_set_back_timestamp_seconds > 0) < 86400
        labels: {severity: critical}
        annotations:
          summary: 'The log of {{ $labels.job }} has lost acknowledged records.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloSinkLostRecords
        expr: max by (job, sink) (gemello_sink_lost_records) > 0
        labels: {severity: critical}
        annotations:
          summary: 'Retention deleted up to {{ $value }} records before sink {{ $labels.sink }} of {{ $labels.job }} delivered them.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloMQTTLostMessages
        expr: sum by (job) (increase(gemello_pubsub_lost_total[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: 'The MQTT broker of {{ $labels.job }} has deleted queued messages before their subscribers got them.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloHistoryWaiting
        expr: max by (job) (gemello_history_waiting) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }} cannot copy new messages to its history.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloHistoryDamaged
        expr: max by (job) (gemello_history_damaged_files) > 0
        labels: {severity: warning}
        annotations:
          summary: 'The history of {{ $labels.job }} has damaged or missing files.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloBackupProblem
        expr: max by (job, problem) (gemello_backup_problem) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The scheduled backups of {{ $labels.job }} are {{ $labels.problem }}.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloWebhookFailing
        expr: sum by (job, webhook) (rate(gemello_webhook_post_failures_total[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Posts to webhook {{ $labels.webhook }} of {{ $labels.job }} keep failing.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloWebhookBehind
        expr: max by (job, webhook) (gemello_webhook_lag_seconds) > 900
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Messages have been waiting {{ $value | humanizeDuration }} for webhook {{ $labels.webhook }} of {{ $labels.job }}.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      # A bridge that uses MQTT 3.1.1 runs on one node, and is on standby on the other nodes.
      - alert: GemelloBridgeDisconnected
        expr: gemello_bridge_connected == 0 unless gemello_bridge_standby == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Bridge {{ $labels.bridge }} of node {{ $labels.instance }} is not connected to its MQTT broker.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

  - name: gemello.updates
    rules:
      # One node reports each campaign. The range bridges the gap while another node takes it over.
      - alert: GemelloCampaignHalted
        expr: max by (job, campaign) (max_over_time(gemello_campaign_status{status="halted"}[2m])) == 1
        labels: {severity: warning}
        annotations:
          summary: 'Update campaign {{ $labels.campaign }} has halted.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

  # Only edge gateways have these metrics.
  - name: gemello.edge
    rules:
      # Routes filter messages on purpose, so a message without a route is not a loss.
      - alert: GemelloEdgeDropsMessages
        expr: sum by (job, instance, reason) (increase(gemello_edge_dropped_messages_total{reason!="no_route"}[15m])) > 0
        labels: {severity: critical}
        annotations:
          summary: 'Gateway {{ $labels.instance }} has dropped messages for the hub ({{ $labels.reason }}).'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      - alert: GemelloEdgeInputDropsMessages
        expr: sum by (job, instance, module) (increase(gemello_edge_input_dropped_total{reason!="rejected"}[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: 'Gateway {{ $labels.instance }} has dropped messages that waited for module {{ $labels.module }}.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts

      # The first condition ignores a backlog that drains. The second projects the growth of the last
      # 30 minutes 6 hours ahead.
      - alert: GemelloEdgeBacklogGrowing
        expr: |
          sum by (job, instance) (deriv(gemello_edge_backlog_bytes[30m])) > 0
          and
          sum by (job, instance) (predict_linear(gemello_edge_backlog_bytes[30m], 6 * 3600))
            > max by (job, instance) (gemello_edge_store_limit_bytes)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The backlog of gateway {{ $labels.instance }} is growing and will fill its store within 6 hours.'
          runbook_url: https://github.com/gemello/gemello/blob/main/docs/operate/troubleshooting.md#alerts
