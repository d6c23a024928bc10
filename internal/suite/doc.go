// Command suite runs all Go tests once, for make test-all:
//
//	go run ./internal/suite [-strict] [-timeout 25m] [PACKAGES]
//
// Packages that have goroutines run under the race detector, and the others with the
// invariants on. Which packages have goroutines is derived from the source, so a new
// package cannot be forgotten. The output is that of go test, followed by the slowest
// tests and by the skipped tests that test/allowed-skips.txt does not list. With -strict such
// a skip fails the run.
//
// If FAILURES_FILE names a file, the last lines of each failed package are appended to it.
//
// It never runs a failed test again, and never uses a cached result.
package main
