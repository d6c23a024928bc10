//go:build !linux

package storage

// lengthen does nothing: a log file grows with each record.
func lengthen(uintptr, int64, int64) {}
