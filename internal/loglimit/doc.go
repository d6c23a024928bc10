// Package loglimit limits how often a line is logged, so that a lasting problem, or a client that
// repeats a mistake all day, does not fill the disk.
//
// A [Limiter] counts one kind of line. A [Handler] limits all warnings and errors of a logger by their text.
package loglimit
