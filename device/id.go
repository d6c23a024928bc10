package device

import (
	"fmt"
	"unicode/utf8"
)

// MaxIDLength is the longest device or module id in bytes (azure-iot-wire 1.1).
const MaxIDLength = 128

// ValidID reports whether id may name a device or module: 1 to 128 ASCII
// letters, digits and - : . + % _ # * ? ! ( ) , = @ ; $ ' (azure-iot-wire 1.1).
// The error wraps ErrArgument.
func ValidID(id string) error {
	if id == "" {
		return fmt.Errorf("%w: the id is empty", ErrArgument)
	}
	if len(id) > MaxIDLength {
		if n := utf8.RuneCountInString(id); n > MaxIDLength {
			return fmt.Errorf("%w: the id has %d characters; at most %d are allowed", ErrArgument, n, MaxIDLength)
		}
	}
	for i := 0; i < len(id); i++ {
		if !idByte(id[i]) {
			return fmt.Errorf("%w: the id contains %s at position %d; only letters, digits and - : . + %% _ # * ? ! ( ) , = @ ; $ ' are allowed", ErrArgument, firstCharacter(id[i:]), i)
		}
	}
	return nil
}

// firstCharacter names the first character of s as it was typed, or its first byte if s does not
// begin with valid UTF-8.
func firstCharacter(s string) string {
	r, size := utf8.DecodeRuneInString(s)
	if r == utf8.RuneError && size == 1 {
		return fmt.Sprintf("the byte 0x%02x, which is not UTF-8,", s[0])
	}
	return fmt.Sprintf("the character %q", r)
}

func idByte(c byte) bool {
	switch {
	case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9':
		return true
	}
	switch c {
	case '-', ':', '.', '+', '%', '_', '#', '*', '?', '!', '(', ')', ',', '=', '@', ';', '$', '\'':
		return true
	}
	return false
}
