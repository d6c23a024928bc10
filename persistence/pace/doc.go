// Package pace spreads the background work of a database over time.
//
// A compaction or a memtable flush can occupy a CPU core for a tenth of a second, and its
// writes fill the disk queue. On a machine with two CPU cores, requests must wait during that
// time, which causes the highest latencies. A [Pacer] inserts pauses between units of work. A
// [Scheduler] applies such pauses to Pebble's background work.
//
// Urgent work is never paused, such as the work of a database that is falling behind or
// closing. The package affects only when work runs, not which work runs.
package pace
