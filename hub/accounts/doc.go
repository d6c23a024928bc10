// Package accounts stores a hub's users and console sign-ins in the settings topic, which every
// node reads (docs/internals/formats/users.md). [Store] implements access.Store.
//
// Every change to a user is in the audit trail before it takes effect. Users are included in
// backups, and sign-ins are not.
package accounts
