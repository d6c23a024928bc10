// Package est serves Enrollment over Secure Transport (RFC 7030, with the encoding of RFC 8951), by
// which a device gets and renews its certificate. docs/reference/est.md describes the protocol.
//
// The [Server] only speaks the protocol. An [Enroller] checks the credentials of a new device and
// registers it, and an issuance.Issuer checks and signs every request. The server keeps no state
// except its count of wrong passwords, so any node can answer any request.
package est
