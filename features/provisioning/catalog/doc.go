// Package catalog stores the data of the provisioning service, for its APIs and for the registrar.
//
// Individual enrollments and registrations go to the devices cores through package registry. Enrollment
// groups and the ID scope are settings. [Catalog] hides this difference, validates what clients send,
// and keeps or generates the secrets that they leave out.
//
// Guarantees:
//
//   - Every method with a context sees all changes that were acknowledged before the call, on any node.
//     [Catalog.IDScope] and [Catalog.KnownGroups] read this node's copy of the settings instead.
//   - An object never gets the same etag twice, even if it is deleted or restored from a backup.
//
// The formats are in docs/internals/formats/provisioning.md.
package catalog
