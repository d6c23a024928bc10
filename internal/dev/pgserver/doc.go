// Package pgserver runs a private PostgreSQL server for tests, benchmarks and `gemello verify`.
//
// The server has its own temporary directory, listens only on a loopback port, and requires a
// password. It is a child process that is signalled by its own id. PostgreSQL refuses to run as
// root, so root runs the server as the user postgres or nobody.
package pgserver
