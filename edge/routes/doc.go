// Package routes turns the routes of an edge deployment into routes of the gateway's node.
//
// [Compile] checks the routes of $edgeHub and has no effect. [Table.Apply] stores the result in the
// node's settings, so the routes survive a restart without the hub, and makes the devices core switch
// to them between two messages. Messages that are already stored keep their priority and TTL.
//
// Until the first deployment, all telemetry goes to the hub with the default priority.
package routes
