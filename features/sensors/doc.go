// Package sensors makes devices of the sensors that share the MQTT connection of a gateway, such as
// Zigbee2MQTT or Telegraf.
//
// Package store has the rules, and decides whose telemetry a message is. Outside this folder,
// ingest/mapping finds the sensors in a message, and hub/admission applies the gateway's rate limits.
package sensors
