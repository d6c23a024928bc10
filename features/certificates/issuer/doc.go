// Package issuer implements issuance.Issuer, through which every certificate of a device is issued.
//
// The [Issuer] takes a request through these steps:
//
//  1. It reads the device's identity, and checks that the device may get a certificate.
//  2. It checks the certificate request.
//  3. It throttles the device. Only a request that has passed the first two steps counts, so a
//     stranger cannot use up a device's allowance.
//  4. It signs the certificate, and stores its thumbprint in the identity. The devices core repeats
//     the checks of step 1, so a revocation in the meantime wins.
//
// A certificate that was signed but not stored never leaves the node.
package issuer
