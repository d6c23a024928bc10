// Package monitor shows a node to monitoring systems such as Prometheus and the kubelet.
//
// Main types and concepts:
//
//   - An [Endpoint] is the handler of the metrics listener (listeners.metrics). It serves metrics
//     and health checks without authentication, and nothing else. It answers from the moment the
//     process has opened the port, also while the node waits for the log.
package monitor
