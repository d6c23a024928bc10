// Package schemaregistry has the admin routes that manage the hub's schema registries.
//
// The registries are stored by actors/schemastore, and persistence/schemas is their client. Package
// sql/payload decodes the records, and sinks/kafka writes records with schemas.
package schemaregistry
