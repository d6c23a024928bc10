// Package crl publishes the certificate revocation lists of the CAs for devices, for other systems
// that accept the devices' certificates. The hub itself does not read these lists.
//
// The [Publisher] answers without credentials. It builds the lists once for all clients, and at most
// every few seconds, so requests cannot put load on the registry.
package crl
