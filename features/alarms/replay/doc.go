// Package replay runs one alarm rule over past or invented records, for "gemello alarm try" and
// "gemello pipeline test". A [Replay] uses the tracker and the evaluator that the hub uses, and takes its
// clock from the arrival times of the records.
//
// The package is pure: it reads no clock, starts no goroutine and does no I/O.
package replay
