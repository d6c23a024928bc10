// Package admission authenticates, authorizes and rate-limits clients. It implements the hub
// interfaces that the device protocols call.
//
// Main types:
//
//   - A [Hub] authenticates a client by its token or certificate, and returns a link. The
//     client uses the link to send telemetry, read its twin and receive cloud-to-device
//     messages. When an identity, a policy or a CA changes, the Hub checks the credentials
//     again and disconnects clients whose credentials have become invalid. It also
//     records the first use of a certificate that the hub's CA has issued.
//   - [Requests] serves HTTPS clients, which have no persistent connection.
//   - An [Edge] is an authenticated edge device, which may act for its modules and children.
//   - [Policies] holds the shared access policies of back-end services.
//   - [DeviceCAs] holds the certificate authorities that may sign device certificates.
//   - A [Limiter] enforces the rate limits per hub, per device and per connection.
//
// The package holds no device state. That state belongs to the devices core and the device actor.
package admission
