// Package registration lets devices register with the provisioning service over AMQP
// (azure-iot-wire 10.4). It passes their requests to an [ingest.Registrar].
//
// Registrations share their ports with the hub, so [Handler] first finds out what a connection is
// for. A connection belongs to an applicant, which is a device that registers, in three cases:
//
//   - It signs in with SASL PLAIN and the user name SCOPE/registrations/ID.
//   - It signs in with SASL TPM.
//   - It sends no password, and its first link has the address SCOPE/registrations/ID. Its client
//     certificate is then its credential.
//
// Every other connection goes to the hub's handler. A connection never changes sides: an applicant
// has no session and can attach only the links of its own registration.
//
// The applicant sends requests on one link and receives responses on another. A request that
// succeeds is accepted and gets a response. A request that fails is rejected, with the JSON of the
// error as the description. Each link carries one request at a time, and a connection has a limited
// number of links and a limited lifetime.
package registration
