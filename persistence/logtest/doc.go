// Package logtest runs an embedded log for the length of a test.
//
// [Start] returns a client and the server, and [Serve] returns only the server. The log listens on a
// free loopback port, and keeps its files in memory unless the test names a directory.
package logtest
