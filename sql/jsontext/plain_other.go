//go:build !amd64 || purego

package jsontext

// PlainPrefix returns how many plain bytes b begins with.
func PlainPrefix(b []byte) int { return plainPrefixPortable(b) }
