// Package clusterwatch tells operators what is wrong with the log, the other nodes and the partitions.
//
// A [Watch] observes them and logs each change. Health checks, the status and the metrics read its
// [Report], so they never wait for the part that is broken. [View] shows the cluster to the admin API,
// and [CutHealth] makes a node unready while it has stepped aside because of a network split.
//
// The package never decides which node owns a partition. That is the job of package actors.
package clusterwatch
