// Package rowtable stores what a node knows about a million devices in a few large arrays.
//
// The garbage collector visits every object and follows every pointer in each cycle, and nearly every
// visit misses the processor's caches. A map from strings to pointers costs two such visits per entry,
// and one more for each string in the value. A [Table] costs none. [Strings] packs the short strings
// that must stay outside a table.
package rowtable
