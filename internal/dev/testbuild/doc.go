// Package testbuild builds the binaries that tests run as child processes. It uses the flags of the
// Makefile, so that the compiled packages are already in the build cache. The binaries never have
// the race detector.
package testbuild
