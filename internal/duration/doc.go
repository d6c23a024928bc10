// Package duration parses and formats durations for users. It supports Go's duration syntax and
// whole days.
package duration
