package jsontext

import (
	"bytes"
	"testing"
)

func checkPlainPrefix(t *testing.T, b []byte) {
	want := 0
	for want < len(b) && b[want] >= ' ' && b[want] < 0x80 && b[want] != '"' && b[want] != '\\' {
		want++
	}
	if got, portable := PlainPrefix(b), plainPrefixPortable(b); got != want || portable != want {
		t.Fatalf("%q: got %d, and from the portable code %d; want %d", b, got, portable, want)
	}
}

func TestPlainPrefixFindsEveryByteAtEveryPlace(t *testing.T) {
	text := bytes.Repeat([]byte("x"), 70)
	for size := range 50 {
		checkPlainPrefix(t, text[:size])
		for at := range size {
			for c := range 256 {
				text[at] = byte(c)
				checkPlainPrefix(t, text[:size])
			}
			text[at] = 'x'
		}
	}
}

func FuzzPlainPrefix(f *testing.F) {
	f.Add([]byte("a text that is longer than two vectors, é\"\\"))
	f.Fuzz(checkPlainPrefix)
}
