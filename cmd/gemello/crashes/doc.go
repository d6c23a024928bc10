// Package crashes has only tests. They run hubs as child processes, and check what clients see before
// and after a kill, a change of the clock, or damage to a file.
package crashes
