// Package access authenticates the clients of the admin API, and implements the routes for
// console sign-ins and for managing users (docs/operate/users.md).
//
// A [Gate] accepts four kinds of credentials: the admin token, a user's secret, a console session,
// and the token of gemello login. It tells the caller who the user is. Package users decides what that
// user may do. People who have no account get their sessions through a [SignOn].
//
// Guarantees:
//
//   - A request ends within seconds after its user is deleted, the user's secret is rotated, or
//     its session ends. This holds on every node that can read the hub's settings.
//   - Sessions and sign-in links work on every node and survive restarts. While the log is
//     unavailable, a sign-in still works on the node that received it.
//   - Secrets, sign-in codes and session keys are never stored or logged. Only hashes are stored.
//   - A person's sessions, links and logins all end at a set time after the sign-in at the provider.
//   - An admin can end all sessions, logins and links of one user.
//   - The audit trail has every sign-in and every failed sign-in, as a line or as part of a count.
//   - The number of sessions, sign-in codes and counted addresses is limited.
package access
