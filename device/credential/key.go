package credential

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"log/slog"
)

// Length of a key in bytes (azure-iot-wire 1.1); new keys have keyBytes.
const (
	MinKeyBytes   = 16
	MaxKeyBytes   = 64
	keyBytes      = 32
	shortKeyBytes = 24 // 32 characters in base64
)

// ErrKey is returned for text that is not a key.
var ErrKey = errors.New("a key must be 16 to 64 bytes, encoded as base64")

// ErrWrongKey is returned for a key that is neither of the two expected keys.
var ErrWrongKey = errors.New("the key matches neither the primary nor the secondary key")

const redacted = "[redacted]"

// Key is a symmetric key. The zero value is no key: it signs nothing and nothing
// verifies with it.
type Key struct{ secret []byte }

// ParseKey reads the base64 text of a key. The error is ErrKey and never holds
// the text.
func ParseKey(text string) (Key, error) {
	b, err := base64.StdEncoding.DecodeString(text)
	if err != nil || len(b) < MinKeyBytes || len(b) > MaxKeyBytes {
		return Key{}, ErrKey
	}
	return Key{b}, nil
}

// NewKey makes a key of 256 random bits.
func NewKey(random io.Reader) (Key, error) { return randomKey(random, keyBytes) }

// NewShortKey makes a key of 192 random bits, for devices that can store only 32 characters.
func NewShortKey(random io.Reader) (Key, error) { return randomKey(random, shortKeyBytes) }

// Renewed makes a key to replace k. A short key stays short, so that it still fits its device.
func (k Key) Renewed(random io.Reader) (Key, error) {
	if len(k.secret) == shortKeyBytes {
		return NewShortKey(random)
	}
	return NewKey(random)
}

func randomKey(random io.Reader, size int) (Key, error) {
	b := make([]byte, size)
	if _, err := io.ReadFull(random, b); err != nil {
		return Key{}, fmt.Errorf("cannot generate a key: %w", err)
	}
	return Key{b}, nil
}

// NewKeys makes a pair of keys.
func NewKeys(random io.Reader) (Keys, error) {
	p, err := NewKey(random)
	if err != nil {
		return Keys{}, err
	}
	s, err := NewKey(random)
	return Keys{p, s}, err
}

// IsZero reports whether there is no key.
func (k Key) IsZero() bool { return len(k.secret) == 0 }

// Reveal returns the base64 text of the key, "" if there is none.
func (k Key) Reveal() string { return base64.StdEncoding.EncodeToString(k.secret) }

// String, Format, LogValue and MarshalText show that there is a key and
// no more.
func (k Key) String() string {
	if k.IsZero() {
		return ""
	}
	return redacted
}

// Format writes String for every verb.
func (k Key) Format(f fmt.State, _ rune) { io.WriteString(f, k.String()) }

// LogValue is String.
func (k Key) LogValue() slog.Value { return slog.StringValue(k.String()) }

// MarshalText is String.
func (k Key) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// mac is the HMAC-SHA256 of text.
func (k Key) mac(text ...string) []byte {
	h := hmac.New(sha256.New, k.secret)
	for _, t := range text {
		io.WriteString(h, t)
	}
	return h.Sum(nil)
}

// Keys are the two keys of a device or policy; either one verifies, so that they
// can be changed one after the other.
type Keys struct{ Primary, Secondary Key }

// Match compares the base64 text of a key with both keys in constant time, and returns Primary or
// Secondary. The error is ErrKey if text is not a key at all, and otherwise ErrWrongKey.
func (k Keys) Match(text string) (which string, err error) {
	if _, err := ParseKey(text); err != nil {
		return "", err
	}
	switch p, s := k.Primary.hasText(text), k.Secondary.hasText(text); {
	case p:
		return Primary, nil
	case s:
		return Secondary, nil
	}
	return "", ErrWrongKey
}

// hasText compares texts, because several texts decode to the same bytes. It compares their digests,
// so that the time does not reveal the key's length.
func (k Key) hasText(text string) bool {
	want, got := sha256.Sum256([]byte(k.Reveal())), sha256.Sum256([]byte(text))
	return hmac.Equal(want[:], got[:])
}

// AsText are the keys that clients of Azure Event Hubs sign with: the bytes of the text, which they
// don't decode.
func (k Keys) AsText() Keys {
	return Keys{Key{[]byte(k.Primary.Reveal())}, Key{[]byte(k.Secondary.Reveal())}}
}
