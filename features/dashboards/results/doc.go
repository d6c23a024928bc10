// Package results shares the results of queries among the viewers of dashboards.
//
// The [Cache] runs a [Job] when a viewer asks for a result that is missing or due, so a dashboard that
// nobody looks at costs nothing. A job runs once for all viewers, and does not end with a viewer's
// request. The time until a result is due grows with the cost of its job.
package results
