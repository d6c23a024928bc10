// Package sinktest is the test suite that every kind of sink passes. [Run] delivers rows from the
// embedded log through the real worker, and checks what arrives at the kind's destination: in
// normal operation, and after a restart, a crash, an outage, a bad row and a takeover.
//
// [Env] is also useful for the tests that only one kind needs.
package sinktest
