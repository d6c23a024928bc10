// Package sensorapi is what users see of sensors behind gateways (docs/reference/sensors.md).
//
// [Routes] serves the rules and assignments (api/openapi/sensors.json). [Directory] tells the rest of the
// node where a write for a sensor must go, and which gateways a limited user must not use.
package sensorapi
