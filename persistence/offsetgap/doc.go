// Package offsetgap counts the offsets of a partition that a restore has left out.
//
// A hub that is restored from an exact backup keeps the offsets of its records. But the lost hub has given the
// following offsets to other records, and consumers may have stored those offsets. So new records follow a gap of
// about 2^50 offsets. Whoever takes the difference of two offsets for a number of records, or walks through a
// partition in steps, must use a [List].
package offsetgap
