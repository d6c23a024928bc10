// Package supervisor keeps the MQTT broker of a node running. A [Supervisor] loads the saved state, runs a
// router on it, and starts over if the log has lost the router's position. It stands in for that router
// towards the MQTT server, so the node need not wait for the broker.
//
// One node of a hub is the leader. Only the leader writes the topic of the saved state, in transactions
// that fence its predecessor. The leader also sweeps, puts its limits into the log, and copies queued
// messages before retention reaches them.
//
// Guarantees:
//
//   - A router is used only after it has caught up with the log.
//   - All nodes derive their state from the same saved state. If that state does not fit the log, only the
//     leader moves it to the log's start, and every node then loads the result.
//   - An idle broker writes nothing.
package supervisor
