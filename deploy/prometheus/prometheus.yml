# A Prometheus configuration that scrapes one hub and loads the alert rules. Start each node with
# listeners.metrics: ":7081". See docs/operate/monitoring.md.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  # Use one job for each hub, and list every node of the hub once.
  - job_name: gemello
    static_configs:
      - targets: ["127.0.0.1:7081"]

# To send notifications, name your Alertmanager:
#
# alerting:
#   alertmanagers:
#     - static_configs:
#         - targets: ["127.0.0.1:9093"]
