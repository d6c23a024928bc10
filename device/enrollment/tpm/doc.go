// Package tpm is the server's side of TPM 2.0 attestation (azure-iot-wire 10.5).
//
// A device is enrolled with the public half of its TPM's endorsement key. When the device registers,
// it also sends the public half of its storage root key. [Wrap] seals a secret for these two keys.
// Only the TPM that holds both private halves can import the result, and it gets an HMAC key that
// signs with the secret and never reveals it. The provisioning service wraps two secrets: one with
// which the device signs its registration, and then the key with which it connects to its hub.
//
// Public keys have the form TPM2B_PUBLIC, as the Azure SDKs and tpm2_readpublic write them. They come
// from devices that are not yet authenticated, so [CheckKey] limits their size and algorithms before
// any arithmetic is done.
package tpm
