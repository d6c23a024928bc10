// Package conditions compiles the expressions of alarm rules, and evaluates them on messages.
//
// Main types and functions:
//
//   - [Check] validates a rule as a user wrote it, and [Warnings] finds probable mistakes in it.
//   - An [Evaluator] reads the records of one source once for all rules, and tells a tracker
//     (package features/alarms/tracker) what each rule sees in them. It also evaluates rules when a
//     twin changes, and fills in the last values of the fields that a message lacks.
//
// The expressions mean what they mean in a pipeline (package sql). The package is pure: it
// reads no clock, starts no goroutine and does no I/O.
package conditions
