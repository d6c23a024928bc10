// Command suite runs the Go tests for make test, make test-all and make soak:
//
//	go run ./internal/dev/suite [-quick | -release] [-strict] [-timeout 25m] [PACKAGES]
//
// With -quick it runs go test -short. Otherwise it runs all tests: those of packages that have
// goroutines under the race detector, and the others without the detector. Which packages
// have goroutines is derived from the source, so a new package cannot be forgotten. The output is
// that of go test, followed by the slowest tests and by the skipped tests that
// test/allowed-skips.txt does not list. With -strict such a skip fails the run.
//
// A run of all packages links the tests of each top-level folder into one binary (see [bundles]).
//
// If PASSED_FILE names a file, a quick run records its results there, and a full run leaves out
// the tests that need no second run (see [results.remaining]). If FAILURES_FILE names a file, the
// last lines of each failed package are appended to it.
//
// It never runs a failed test again, and a full run never uses a cached result.
package main
