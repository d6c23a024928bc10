// Package schemaregistry has the admin routes that manage the hub's schema registries, and the upgrade
// gate for Avro, schema registries and Kafka sinks.
//
// The registries are stored by actors/schemastore, and persistence/schemas is their client. Package
// sql/payload decodes the records, and sinks/kafka writes records with schemas.
package schemaregistry
