// Package publish is the kind of sink that publishes rows to the subscribers of the hub's MQTT broker.
//
// Guarantees:
//
//   - Each row is published at least once, and the rows of one partition are published in order.
//   - No value of a row can add a level or a wildcard to the topic, or make it one of Azure's topics.
//   - A row that cannot be published becomes a dead letter, and holds up no other row. Only tombstones
//     are skipped instead, and the rows of a backfill if the sink has a maximum age.
//   - A published message is no device's telemetry, so a sink cannot feed its own query.
package publish
