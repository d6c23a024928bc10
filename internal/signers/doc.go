// Package signers verifies the signatures of update images against a PEM file of public keys.
//
// A signature is what "openssl dgst -sha256 -sign" writes: PKCS #1 v1.5 for an RSA key, and an
// ASN.1 sequence for an ECDSA key. The package never handles a private key, and [Read] refuses a
// file that contains a private key.
package signers
