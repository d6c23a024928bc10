// Package definition declares a [Dashboard], and checks it without a hub.
//
// [Dashboard.Normalize] fills in the defaults and compiles every query. A [Query] is compiled with the
// [Values] of variables, which the parsers receive as values and never as text.
package definition
