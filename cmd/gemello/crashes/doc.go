// Package crashes has only tests. They run hubs as child processes, and check what clients see before
// and after a kill or a change of the clock.
package crashes
