// Package faults has the bugs that gemello verify --break plants in a node, to prove that a test
// detects them.
//
// A [Fault] wraps parts of the node, whose own code knows nothing of it. Only the test hubs of gemello
// verify accept a fault.
package faults
