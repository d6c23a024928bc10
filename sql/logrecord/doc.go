// Package logrecord defines a record of the log as queries see it, whether the record comes from the log
// itself or from the history. The package is pure.
package logrecord
