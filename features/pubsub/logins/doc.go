// Package logins keeps the shared logins of the MQTT broker, and signs their clients in.
//
// A shared login is a user name with a chosen password, which any number of MQTT clients may use at once.
// It may also stand for the clients of some networks that send no user name. The logins are in the hub's
// settings (docs/internals/formats/mqtt-logins.md).
//
// Guarantees:
//
//   - No password is stored or logged, and a hash is stored only sealed.
//   - A node computes one slow hash at a time, and one for each login however many clients connect.
//   - An address can try only a few passwords a minute. See [checker].
//   - Every change of the password or the networks gives a login another [Login.Credential], which ends the
//     connections of its clients.
//   - Once a login has had a rule, only an admin's explicit change gives it all topics again.
package logins
