// Package civil has the calendar arithmetic of everyday SQL, with PostgreSQL's meaning.
//
//   - An [Interval] is a length of time in months, days and ticks, such as "1 day 2 hours".
//   - A [Bucket] rounds times down, for date_trunc, date_bin and time_bucket.
//   - [Field] reads a part of a time, for EXTRACT.
//   - A [Format] writes and reads times by a pattern such as "YYYY-MM-DD".
//   - [AppendDatetime] writes a time as it appears in a row.
//
// A local time is represented as the UTC time with the same date and clock reading, and a nil
// windows.Zone is UTC. The package never reads a clock.
package civil
