// Package configtest provides helpers for tests that use a configuration. It creates a
// configuration for a test node and the files that settings refer to, and checks the errors
// that users see.
package configtest
