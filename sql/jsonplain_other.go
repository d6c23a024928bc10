//go:build !amd64 || purego

package sql

// plainPrefix returns how many plain bytes b begins with.
func plainPrefix(b []byte) int { return plainPrefixPortable(b) }
