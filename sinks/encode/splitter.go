package encode

import (
	"bytes"
	"encoding/base64"
	"unicode/utf8"

	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/sql/jsontext"
)

// A Splitter turns records into rows. The zero Splitter is ready to use, by one goroutine.
type Splitter struct{ scanner rows.Scanner }

// Split returns the row of a record, which is valid until the next call. A value that is not a JSON
// object becomes a row with one member, named like the body of a device message that is not JSON.
// Split returns false for a record without a value, which marks the deletion of its key.
func (s *Splitter) Split(value []byte, from rows.Sender) ([]rows.Member, bool) {
	if value == nil && !from.IsDevice() {
		return nil, false
	}
	row, err := s.scanner.Scan(value, from)
	if err == nil {
		return row, true
	}
	name := "body"
	if !utf8.Valid(value) || bytes.IndexByte(value, 0) >= 0 {
		name, value = "bodyBase64", base64.StdEncoding.AppendEncode(nil, value)
	}
	return []rows.Member{{Name: []byte(name), Value: rows.Value{Kind: rows.String, JSON: jsontext.AppendString(nil, value), Text: value}}}, true
}
