// Package template fills texts with the values of a row. A placeholder such as {{deviceId}} or
// {{location.city}} names a column or a path.
//
// A [Body] is the template of a webhook's post or of an MQTT payload, and a [Topic] is the template
// of an MQTT topic. Both read a [Row], and are safe for concurrent use.
//
// Rows come from devices, so no value can change the structure of the result: it cannot add a member
// to a JSON body, or a level or a wildcard to a topic.
package template
