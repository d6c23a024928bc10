// Package access authenticates and authorizes the clients of the embedded log.
//
// Main types:
//
//   - [Users] holds the users who may log in. It stores SCRAM verifiers (RFC 5802, RFC 7677),
//     which do not reveal the passwords.
//   - An [Account] is a user of a hub, who can be created and deleted while the log runs.
//   - An [Exchange] is the server side of one login. It takes each client message and returns
//     the response.
//   - A [Principal] is the authenticated identity of a connection.
//   - [Rules] decides whether a principal may perform an operation on a resource. Each [Rule]
//     has the same meaning as a Kafka ACL.
//   - A [Throttle] computes how long to delay the response to a failed login.
//
// Guarantees:
//
//   - An unknown user and a wrong password cause the same response and the same amount of work.
//   - Secrets are compared in constant time.
//   - An invalid message of any content or length causes an error, never a panic.
//   - Memory use does not grow with the number of login attempts.
//
// The package does no I/O, starts no goroutines and reads no clock. Callers pass in the time
// and the source of randomness. Mechanisms that send the password (PLAIN) and channel binding
// are not supported, and are rejected.
package access
