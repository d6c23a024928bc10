// Package panels runs the queries of panels and variables, and encodes their results. A [Job] is one
// such query, for package results to schedule and share.
//
// Every result is limited in size, and says when a limit has cut it. A time series computes only its
// newest windows again if that gives the same result as a whole run; see [window].
package panels
