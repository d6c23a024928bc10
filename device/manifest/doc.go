// Package manifest reads the two halves of an edge deployment: the desired properties of the
// modules $edgeAgent (which modules run) and $edgeHub (how messages are routed).
//
// It accepts what Azure IoT Edge accepts: member names and keywords in any case, numbers and
// booleans where text is meant, createOptions as text, in parts or as an object, and routes in both
// forms. Members that it does not know are ignored. Every error is an [*Error] with the status code
// that the gateway reports, and never contains a password or the value of a variable.
//
// The package is pure. It leaves the settings of a module to the driver of the module's type, and
// the condition of a route to the router.
package manifest
