// Package verify runs fault tests. It starts a hub as real processes, kills them while devices are
// publishing, and then verifies the stored data. The command "gemello verify" runs these tests.
//
// This package tests messages, pipelines, twins and clusters. The packages below it test sinks
// (sinksim), the history (historysim), alarms (alarmsim), the MQTT broker (mqttsim), edge gateways
// (edgesim), update campaigns (campaignsim), provisioning (provisioningsim), the CA for devices
// (certificatesim), actors (actorsim) and the embedded log (torture). Package simhub starts a temporary
// hub for such a test.
//
// Main concepts:
//
//   - [Run] starts a log, a node and devices, and runs a number of rounds. In each round, every
//     device sends a batch of messages, and the node suffers one incident.
//   - An incident is a kill, a kill during recovery, a clean shutdown, the loss of a store, or
//     a takeover by another process while the first process is running or frozen.
//   - A session is one MQTT or AMQP connection of a device.
//   - The ledger records how many times each message was sent, and whether it was acknowledged.
//   - The verdict compares the ledger with the device log. It also compares the committed
//     result topics with the rows that a reference model computes from the log.
//
// [RunTwins] tests device twins in the same way. Devices and a back-end service update reported
// and desired properties while the node is killed. A writer that gets no response reads the
// twin. Every response, read and notification must be consistent with what the writer has seen.
//
// [RunCluster] runs one hub on several nodes. Devices and services connect to any node, as they
// would behind a load balancer. Meanwhile, nodes die, freeze, join and leave, and lose their
// peers, the log, their clocks, disks or stores. In addition to messages and rows, RunCluster
// verifies that:
//
//   - twins match the order of the patches in the log, and every earlier response;
//   - direct methods run at most once, and return the device's response;
//   - cloud-to-device messages are redelivered only after their lock or session has ended;
//   - each new owner of a partition continues where the previous owner stopped.
//
// The history of a cluster run lists the incidents together with the nodes' related log
// messages.
//
// The reference model shares no code with the stream processor, and groups records into windows
// in the simplest possible way. Event times advance faster than the wall clock but stay within
// the time policies. No record is late or out of order, so the log alone determines every row.
// Some queries group by values that all devices share, and the model is the same regardless of
// which partitions hold the records. One query groups by twin properties that change during the
// run, and the model takes their values from the patches before each message in the log. Two
// queries have session windows, and one is a left join of the messages with another topic.
//
// The package does not verify timing. It never uses an existing hub, and the names of its own
// hubs start with [HubPrefix].
package verify
