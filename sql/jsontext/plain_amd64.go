//go:build !purego

package jsontext

// PlainPrefix returns how many plain bytes b begins with.
func PlainPrefix(b []byte) int {
	if len(b) < 16 {
		return plainPrefixPortable(b)
	}
	return plainPrefixSSE2(b)
}

// plainPrefixSSE2 needs at least 16 bytes. Every amd64 processor has SSE2.
//
//go:noescape
func plainPrefixSSE2(b []byte) int
