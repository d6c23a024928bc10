package plainjson

import (
	"encoding/json"
	"io"
)

// Marshal is like [json.Marshal], but does not escape <, > and &.
func Marshal(v any) ([]byte, error) { return Append(nil, v) }

// Append appends what [Marshal] returns to dst. After an error, it returns dst unchanged.
func Append(dst []byte, v any) ([]byte, error) {
	out := appender(dst)
	if err := NewEncoder(&out).Encode(v); err != nil {
		return dst, err
	}
	return out[:len(out)-len("\n")], nil
}

// Encode is [Marshal] for a value that always has a JSON form, such as a string or a decoded value.
// It returns nil for any other value.
func Encode(v any) []byte {
	text, _ := Marshal(v)
	return text
}

// NewEncoder returns an encoder that writes each value to w as one line.
func NewEncoder(w io.Writer) *json.Encoder {
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	return e
}

// appender is a writer that appends to a slice.
type appender []byte

func (a *appender) Write(p []byte) (int, error) {
	*a = append(*a, p...)
	return len(p), nil
}
