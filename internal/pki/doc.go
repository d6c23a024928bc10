// Package pki manages the TLS server certificates of a hub.
//
// Main concepts:
//
//   - An authority is the hub's own CA, which is created on first start. Name constraints limit
//     it to the hub's host names and loopback addresses. There are two authorities: one with an
//     ECDSA key, and one with an RSA key for clients that support only RSA.
//   - A leaf is a server certificate that an authority has signed or that the user has
//     provided.
//   - An Identity holds the leaves that the listeners use. It replaces them in place when they
//     are renewed or when their files change.
//
// Guarantees:
//
//   - The CA key is written with mode 0600, and never leaves its directory.
//   - The CA keeps its key and name for as long as the hub's host names allow. Its validity
//     period is only ever extended.
//   - The name constraints are not marked as critical, so that Mbed TLS can parse the CA.
//   - A leaf is valid for at most 397 days, and contains exactly the names that it was opened
//     with.
//   - A leaf that cannot be loaded never replaces a working leaf.
//
// The package starts no goroutines. To renew certificates, call Refresh or run Watch.
package pki
