// Package authority is the X.509 part of the CA for devices. It stores nothing and reads no clock.
//
// [New] creates a CA, and [Import] takes one from a company's PKI. [ParseRequest] checks the
// certificate request of a device, [CA.Issue] signs the certificate, and [CA.CRL] signs a revocation
// list.
//
// Only the public key of a request reaches the certificate. So no request can obtain another name,
// or any use besides client authentication.
package authority
