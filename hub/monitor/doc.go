// Package monitor shows a node to monitoring systems such as Prometheus and the kubelet.
//
// Main types and concepts:
//
//   - An [Endpoint] is the handler of the metrics listener (listeners.metrics). It serves metrics
//     and health checks without authentication, and nothing else. It answers from the moment the
//     process has opened the port, also while the node waits for the log.
//   - A [CoreProbe] finds out for the health checks which devices cores answer.
//   - [Register] adds the metrics that describe the state of a node and its hub: version, health,
//     disk, certificates, devices, standby copies and consumer lag. Counters of events are
//     declared by the packages in which the events happen.
//
// These metrics are computed when a scraper asks for them, so a node that nobody scrapes does no
// work for them. A scrape waits only briefly for the log and for other nodes, and a value that
// cannot be determined is left out instead of being reported as zero.
//
// The alert rules in deploy/prometheus and the dashboard in deploy/grafana use these metrics.
package monitor
