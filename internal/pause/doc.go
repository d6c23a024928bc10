// Package pause provides waits that end early when their context is canceled, and the ticks that
// the periodic jobs of a node share. [Wake] ends the wait of a goroutine that has new work.
// [Backoff] gives the growing delays between retries.
package pause
