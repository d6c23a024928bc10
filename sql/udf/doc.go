// Package udf runs the JavaScript functions that queries call as udf.NAME and uda.NAME.
//
// An [Engine] serves any number of goroutines. It guarantees:
//
//   - The result of a call depends only on the call: its code, arguments, clock and seed. Nothing
//     that one call changes is visible to the next.
//   - A function has no access to the network, files, the real clock or the local time zone.
//   - A call that exceeds the limit of CPU time, memory or recursion ends with a *sql.Runaway, also
//     in the middle of a built-in function. The script cannot catch the first two.
//
// The engine also runs the decoders of payloads, which sql.NewDecoder describes, and the
// handlers of actors, which sql.ActorCall describes. The state of an actor enters and leaves each
// call as JSON, so the guarantees hold for actors too.
//
// The interpreter is QuickJS, translated to Go. All of its state lives in one mapped region of
// memory (see heap), which makes these guarantees cheap: a call starts by copying a snapshot into
// the region, and a watchdog stops a call by making the region inaccessible.
//
// docs/internals/decisions.md compares this design with the alternatives.
package udf
