// Package issuance is the contract between the hub's CA for devices and the ways in which a device
// gets a certificate: EST, a registration, MQTT, and an admin's command.
//
// The caller authenticates the device and fills in a [Request]. The [Issuer] does the rest, so that
// every way applies the same rules. The feature in features/certificates implements the Issuer.
package issuance
