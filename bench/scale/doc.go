// Package scale is the workload of `gemello bench scale`, which measures what a large connected
// fleet costs a hub. [Run] takes these steps, and prints Go benchmark lines as it goes:
//
//  1. Import the devices, and read the nodes' memory while no device is connected.
//  2. Connect the devices over shared AMQP connections, with the token of a policy.
//  3. Let each device send once per interval. After a warm-up, measure CPU time and written bytes,
//     and note how far each topic grows.
//  4. Time acknowledgements, twin updates and direct methods under the same load. This is a separate
//     step, because the requests would add to the CPU time and to the topics.
//  5. Pause the load, read the memory again, and count the records that step 3 has added.
//  6. If asked, resume the load, kill a node, and reconnect that node's devices to the others.
//  7. Compare every twin with what the devices and callers have seen.
//
// The load generator usually shares a machine with the nodes. It therefore writes AMQP frames
// itself, and has no goroutine or timer for each device.
//
// [RunAlarms] is the workload of `gemello bench alarms`, which uses the same fleet.
package scale
