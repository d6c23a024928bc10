//go:build !race || !unix

package main

import "testing"

// Here child processes run the test binary itself; see children_race_test.go.

func becomeChildBinary() {}

func runWithChildBinary(m *testing.M) int { return m.Run() }
