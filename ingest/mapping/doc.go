// Package mapping turns an MQTT message on a topic of the publisher's choice into telemetry. Direct
// connections, bridges and sensor rules share this package.
//
//   - A [Template] finds the name of a device in a topic.
//   - A [Converter] makes the body and the properties that the hub stores for a [Publication].
//   - A [Pattern] finds the sensors in a gateway's publication, and a [Split] gives each sensor its part,
//     which package batch cuts out.
//   - [ID] turns the name of a sensor into a device ID.
//
// The package keeps no state, and grants no rights. Its callers decide whether a connection may speak
// for the device that a message names.
package mapping
