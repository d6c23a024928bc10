// Package simhub runs the processes of a temporary hub for the fault tests of gemello verify. A test
// can kill each node and start it again. The package never uses an existing hub.
package simhub
