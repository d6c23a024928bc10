// Package keyed implements the windows whose edges depend on the rows of each key: [Sliding] and
// [Session] (semantics 4.4 and 4.5). Tumbling and hopping windows have the same edges for all keys,
// and are computed from slices by package windows. With HOLD, they also depend on the order of each
// key's rows, and run as [Held].
//
// The three types are stages. They take a row's group key in Row.Key and the arguments of the
// aggregates in Row.Values, and emit results in the order of their end, and then of their key.
//
// Rows wait in a reorder buffer until the watermark passes them. They are then applied in the order
// of time, interleaved with the timers of the keys. Aggregating rows as they arrive would need less
// memory, but the rounding of a float sum would then depend on how the partitions were interleaved,
// and a rebuild could not repeat it.
//
// The stored formats are described in docs/internals/formats/windows.md.
package keyed
