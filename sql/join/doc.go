// Package join joins two streams on equal keys within a range of time (semantics 12.1).
//
// A [Stage] runs one sql.Join on one partition. Its rows come out in the order of time, and do not
// depend on the order in which the input arrived. A left join emits a left row without a match
// exactly once, when the watermark has passed the last time at which a match could have come.
//
// The work for one key is limited: see [MaxRows]. The state is kept in package rowstore, so it
// counts against the memory budget and spills to disk.
//
// The package never reads a clock, starts a goroutine or depends on map iteration order.
package join
