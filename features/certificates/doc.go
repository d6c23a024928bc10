// Package certificates is the hub's CA for devices. It issues the certificates with which devices sign
// in, and renews and revokes them.
//
// Package authority does the X.509 work, and package castore keeps the CAs in the settings. Every way
// to a certificate leads through package issuer. Package certificateapi has the admin API's routes,
// package crl publishes revocation lists, and package expiry has the metrics and ends retired CAs.
// [Feature] connects them to a node.
//
// These parts lie outside this folder:
//
//   - [github.com/gemello/gemello/device/issuance] is the contract for the protocols and for provisioning.
//   - [github.com/gemello/gemello/device] declares what an identity stores of its certificates (issued.go).
//   - [github.com/gemello/gemello/actors/partition/devices] stores that, and the revocations.
//   - [github.com/gemello/gemello/hub/admission] accepts or refuses a certificate when a device connects.
package certificates
