// Package metrics publishes the statistics of pipelines to Prometheus, by pipeline and partition. It drops
// a series when its pipeline is deleted, and a gauge when its partition moves to another node.
package metrics
