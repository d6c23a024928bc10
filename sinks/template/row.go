package template

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/gemello/gemello/internal/jsonscan"
	"github.com/gemello/gemello/internal/plainjson"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks/rows"
)

// Row is a record as a template reads it.
type Row struct {
	Record  *eventlog.Record
	Sender  rows.Sender
	Members []rows.Member // valid until the scanner is used again
	Err     error         // why the record has no members; nil if it is a row
	// Special returns the value of a placeholder that was passed to [ParseBody] as special.
	Special func(name string) rows.Value
}

// NewRow splits a record into its members.
func NewRow(scanner *rows.Scanner, record *eventlog.Record) *Row {
	r := &Row{Record: record, Sender: rows.SenderOf(record.Headers)}
	r.Members, r.Err = scanner.Scan(record.Value, r.Sender)
	return r
}

// Timestamp returns the time of the record in UTC, with milliseconds.
func (r *Row) Timestamp() string {
	return r.Record.Timestamp.UTC().Format("2006-01-02T15:04:05.000Z")
}

// JSON returns the record's value as JSON, or nil if the value is not UTF-8.
func (r *Row) JSON() []byte {
	switch value := r.Record.Value; {
	case r.Sender.IsDevice():
		var object []byte
		for i := range r.Members {
			object = rows.AppendMember(object, &r.Members[i])
		}
		return append(object, '}')
	case len(value) == 0:
		return []byte("null")
	case !utf8.Valid(value):
		return nil
	case json.Valid(value):
		return value
	default:
		if text, changed := jsonscan.NullNonFinite(value); changed && json.Valid(text) {
			return text
		}
		return plainjson.Encode(string(value))
	}
}

// Column returns the member with a name. A name that differs in case matches only if no member
// has the exact name.
func (r *Row) Column(name string) (v rows.Value, found bool) { return member(r.Members, name) }

func member(members []rows.Member, name string) (v rows.Value, found bool) {
	for i := len(members) - 1; i >= 0; i-- { // of two members with the same name, the later counts
		switch m := &members[i]; {
		case string(m.Name) == name:
			return m.Value, true
		case strings.EqualFold(string(m.Name), name):
			// The earliest one wins, so that a device cannot replace the hub's deviceId.
			v, found = m.Value, true
		}
	}
	return v, found
}

// follow returns the value at a path, which is null if the row has nothing there.
func follow(members []rows.Member, path []string) rows.Value {
	v, _ := member(members, path[0])
	for _, step := range path[1:] {
		if v.Kind != rows.Nested {
			return rows.Value{}
		}
		if v.JSON[0] == '{' {
			members, _ = new(rows.Scanner).Scan(v.JSON, rows.Sender{}) // an error leaves no members
			v, _ = member(members, step)
			continue
		}
		var elements []json.RawMessage
		i, err := strconv.Atoi(step)
		if err != nil || json.Unmarshal(v.JSON, &elements) != nil || i < 0 || i >= len(elements) {
			return rows.Value{}
		}
		v = ValueOf(elements[i])
	}
	return v
}

// Text returns a text as a value.
func Text(text string) rows.Value {
	return rows.Value{Kind: rows.String, JSON: plainjson.Encode(text), Text: []byte(text)}
}

// ValueOf returns the value of a JSON text, which is null if the text is not valid.
func ValueOf(text []byte) rows.Value {
	members, err := new(rows.Scanner).Scan(slices.Concat([]byte(`{"":`), text, []byte("}")), rows.Sender{})
	if err != nil {
		return rows.Value{}
	}
	return members[0].Value
}
