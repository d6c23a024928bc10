// Package partitiontest provides helpers for the tests of both cores: an in-memory store and a
// way to print effects.
package partitiontest
