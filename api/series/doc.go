// Package series reduces the rows of a time range to what a chart and a table can show: a few
// hundred points for each of a few groups, statistics for each group, and the newest rows.
//
// A [Reducer] reads each row once, in any order, and its memory does not depend on the number of
// rows. Nothing is sampled: every row in the range counts in [Result.All], and each point has the
// minimum and the maximum of its rows, so a single spike stays visible. Whatever a limit leaves out
// is counted in the [Result]. [Reduce] first leaves out the rows that a newer version has replaced.
package series
