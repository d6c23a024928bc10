// Package query implements the hub's query language (azure-iot-wire 7, 8 and 9.2). It parses
// and validates query text, and evaluates the query against device twins, modules, job results
// and messages.
//
// A Query is parsed once and is safe for concurrent use. Evaluation never builds a copy of the
// document. Instead, a Source resolves each path to a Value by reading the twin's tree or the
// JSON text in place.
//
// Conditions use three-valued logic: true, false and undefined. A missing path is undefined. A
// comparison is undefined if the values have different types, or if either value is an object
// or array. AND and OR have a defined result if the defined operands are enough to determine
// it. NOT of undefined is undefined. A row matches only if its condition is true.
//
// Row renders the rows of a page. Groups holds aggregates as partial states that can be merged,
// so each partition can be aggregated separately. For ORDER BY, each row has a sort key that
// compares as bytes.
//
// ParseRoute parses a second dialect, which is used for message routing. This dialect is
// case-insensitive throughout, and supports $body, $twin and the system properties of a
// message. ParseEdgeRoute adds what Azure IoT Edge allows in the routes of a gateway.
package query
