// Package users defines the people and programs that use a hub's console, admin API and Kafka
// ports, and decides what each of them may do (docs/operate/users.md).
//
// A [User] has a name and a [Role], and can be limited to some topics or to a group of devices.
// [User.MayInGroup] is the only place that maps roles to rights, and [User.MayRead] is the only place
// that decides which topics a user can read. The admin API and the embedded log both call them.
//
// An [Account] is a user with the credentials derived from the user's secret. The secret itself
// is never stored. A [Directory] is an immutable set of accounts.
//
// The package does no I/O and reads no clock. Package hub/accounts stores the accounts.
package users
