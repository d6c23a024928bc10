// Package analytic computes the analytic functions of a SELECT: LAG, LAST, ISFIRST, aggregates with
// OVER, and anomaly detection (semantics 7).
//
// A [Stage] runs one sql.Analytic, whose calls have the same PARTITION BY. It holds rows back until
// the watermark has passed them, takes them in the order of their times, and emits each row with
// one more column for each call.
//
// For each key and call, the stage keeps only the values that a later row can still need:
//
//	LAG(x, n)                        the last n values
//	LAST, ISFIRST                    one value, or one time
//	MIN, MAX, TopOne, CollectTop     the values that too few later values outrank
//	COUNT, SUM, AVG, STDEV, VAR      the values of the duration, and their exact totals
//	FIRST, Collect                   the values of the duration
//	anomaly detection                as many values as the history size says
//
// A row takes amortized constant time, except in Collect and CollectTop, where the time grows with
// the length of the result, and in anomaly detection, where it grows with the history size.
//
// A result is a function of the rows within the call's reach, to the last bit. That is what allows
// a lost store to be rebuilt from a part of the log.
//
// The package never reads a clock, starts a goroutine or depends on map iteration order.
package analytic
