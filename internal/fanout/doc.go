// Package fanout calls a function for many partitions in parallel, with a bound.
//
// A hub can have 1,024 partitions. Asking them one after the other takes as many round trips, and
// asking all at once lets a few API calls fill the queues between the nodes. So every call that needs
// an answer from each partition uses this package.
//
// [Each] and [Collect] stop at the first error. [Gather] is for callers that can use partial answers.
// [InOrder] is for callers that may stop early, or that cannot keep all answers in memory.
// All of them start the calls in order, and return only when every started call has returned.
package fanout
