// Package devices implements the devices core: the deterministic state machine that manages the
// devices of one partition. Its input is the device log.
//
// Main concepts:
//
//   - Each device and module has an identity, a twin and a queue of cloud-to-device messages
//     (called commands in the code). It also has a stored session while it waits for its client
//     to reconnect. The stored form of this state is called a document.
//   - A control record requests a change. The core accepts or rejects the requests in log
//     order, and produces a reply for each request.
//   - Telemetry is routed by the properties of the message, and by the twin as of that record.
//   - Telemetry moves the last activity and the latest values of its sender in a table beside
//     the documents, which is saved once an hour.
//   - Named values hold the partition's other state: configurations, and its share of each job and
//     of each update campaign.
//   - An index finds devices by the value at a path in their twin. A lookup combines the saved
//     index with the changes since the last save.
//
// Package partition documents the guarantees of the core.
package devices
