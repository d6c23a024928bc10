// Package pkitest creates the certificates that tests present to a hub.
package pkitest
