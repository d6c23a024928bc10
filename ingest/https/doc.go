// Package https implements the hub's HTTPS endpoints for devices (azure-iot-wire 3). There are
// no sessions, so each request includes its credentials.
//
// A device sends telemetry as one message per request, or as a batch. A device receives a
// cloud-to-device message as a delivery, which locks the message. The device then uses the lock
// token to complete, reject or abandon the message.
//
// A device that has no identity yet registers with the provisioning service (azure-iot-wire 10.3).
// Server.ServeRegistration passes these requests to an ingest.Registrar.
//
// Guarantees:
//
//   - Status 204 is sent only after every message in the request is durable. If a batch fails
//     partway, some of its messages may already be in the log, and the device resends the whole
//     batch.
//   - If any part of a batch is malformed, the whole batch is rejected.
//   - The bodies of all requests in progress use at most Limits.Bytes. Further requests receive
//     status 503.
//
// HTTP does not preserve the case of header names, so application property names arrive in
// lower case, except in a batch.
//
// The package does not verify credentials, holds no state except counters, and never logs a
// token or a body.
package https
