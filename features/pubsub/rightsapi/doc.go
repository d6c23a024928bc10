// Package rightsapi has the admin API's routes for the rules of the MQTT broker
// (api/openapi/mqtt-rules.json). Only admins may call them.
package rightsapi
