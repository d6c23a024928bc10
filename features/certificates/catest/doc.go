// Package catest has what the tests of the CA for devices share: a hub in memory, certificate
// requests, and the CAs of a company.
package catest
