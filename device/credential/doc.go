// Package credential creates and verifies the hub's credentials: keys, SAS tokens, shared
// access policies, certificate thumbprints and connection strings. It also encrypts (seals)
// keys before they are written to topics and stores.
//
// The package only computes and verifies. Callers pass in the time, the source of randomness
// and the hub key.
//
// A Key never appears in logs, formatted text or JSON. Reveal is the only way to get its text,
// so a search for Reveal finds every place where a secret leaves the process.
package credential
