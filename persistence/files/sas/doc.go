// Package sas creates and verifies the signatures that Azure Storage clients send to a blob
// endpoint.
//
// A [Key] is an account name and its secret. A [Grant] describes what a shared access signature
// (SAS) permits. A service SAS covers one blob or container, and an account SAS covers the
// whole account. A client that has the account key signs each request with the key instead
// (SharedKey).
//
// The strings to sign follow Azure's documentation, and depend on the version in the signature
// (text.go). All functions are pure, and callers pass in the time.
package sas
