// Package logusers runs an embedded log that knows the users of the hub that it stores.
//
// [Start] follows the hub's settings topic, and gives the log an account for each user and the
// list of topics that only the hub may write. A node and the command gemello log both use it.
// It needs neither the hub key nor a running node, because SCRAM verifiers are stored unsealed.
//
// Guarantees:
//
//   - The log accepts no connection before it has read the settings once.
//   - A login waits until the settings are read to their end, so a user can sign in as soon as
//     the user has been created, and never with a secret that was replaced.
//   - No user can read a hub's internal topics or write a hub's own topics, whatever the role is.
//   - A user who is limited to a group of devices can read neither the events topic nor the topic of
//     alarm events, and can write no topic.
package logusers
