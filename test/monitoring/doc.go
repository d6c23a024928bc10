// Package monitoring tests the alert rules in deploy/prometheus and the dashboard in
// deploy/grafana.
//
// The quick tests compare these files with the manual and with the metrics in the source. The
// other tests need prometheus and promtool. They run the unit tests of the rules, and they let a
// real Prometheus scrape real hubs: healthy hubs must raise no alert, faults must raise the right
// alerts, and every query of the dashboard must return data.
package monitoring
