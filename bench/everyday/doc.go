// Package everyday is the workload of `gemello bench everyday`. It measures what a fleet costs that
// sends at an even pace, far below the hub's limit.
//
// Each rate and round gets a new node with one hopping window, and goes through these steps:
//
//  1. The devices connect and send for the warm-up.
//  2. The devices send for the measured time. The node's usage is read from /proc before and after.
//     No other client talks to the node in between, unless a profile is requested. Afterwards the
//     node copies and merges its history, and that CPU time is added.
//  3. A second pipeline is applied, and the load continues with rare alarms. This step is separate
//     so that the alarm pipeline and its reader do not add to the measured cost.
//  4. The window's rows are compared with the acknowledged messages of all three steps.
//
// Mosquitto goes through the first two steps. Only one server runs at a time.
package everyday
