package conditions

import (
	"encoding/json"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// member is one of the values of an alarm.
type member struct {
	name      string
	prefix    string // the name as JSON, with the colon
	of        *condition
	operand   *sql.Operand
	inPayload bool
}

// membersOf returns the fields and twin columns that conditions name. Each has the name that SELECT would
// give it, which is the last name of its path. Members that would have the same name get their whole paths.
func membersOf(conditions ...*condition) (members []member) {
	for _, c := range conditions {
		for i := range c.operands {
			o := &c.operands[i]
			if !slices.ContainsFunc(members, func(m member) bool { return strings.EqualFold(m.operand.Text, o.Text) }) {
				members = append(members, member{of: c, operand: o, inPayload: c.pathOf(o) != nil})
			}
		}
	}
	for i := range members {
		o := members[i].operand
		name := o.Name
		if slices.ContainsFunc(members, func(m member) bool { return m.operand != o && strings.EqualFold(m.operand.Name, name) }) {
			name = o.Text
		}
		quoted, _ := json.Marshal(name) // every string can be encoded
		members[i].name, members[i].prefix = name, string(quoted)+":"
	}
	return members
}

// leastValueBytes is the length below which a long value is not cut.
const leastValueBytes = 32

// valuesWriter writes the values of the current event.
type valuesWriter struct{ buffer []byte }

// write returns a JSON object of at most alarm.MaxValuesBytes, which is valid until the next call. It cuts
// the longest values until all fit. If that is not enough, it leaves out the last members.
func (w *valuesWriter) write(members []member) []byte {
	limit := alarm.MaxValuesBytes / 2
	for !w.writeWithin(members, limit) && limit > leastValueBytes {
		limit /= 2
	}
	return w.buffer
}

// writeWithin writes the members that fit, with their values cut to a limit. It reports whether all fit.
func (w *valuesWriter) writeWithin(members []member, limit int) (complete bool) {
	b := append(w.buffer[:0], '{')
	complete = true
	for i, m := range members {
		before := len(b)
		if i > 0 {
			b = append(b, ',')
		}
		if b = appendShort(append(b, m.prefix...), m.of.env.Operand(m.operand), limit); len(b) >= alarm.MaxValuesBytes {
			b, complete = b[:before], false
			break
		}
	}
	w.buffer = append(b, '}')
	return complete
}

// appendShort appends a value as JSON. A string, record or array that is longer than a limit becomes a
// string with the beginning of its text and an ellipsis.
func appendShort(dst []byte, v *windows.Value, limit int) []byte {
	text := v.Str()
	if v.Kind() == windows.Record || v.Kind() == windows.Array {
		text = partition.Text(jsontext.AppendValue(nil, v))
	}
	if len(text) <= limit {
		return jsontext.AppendValue(dst, v)
	}
	return jsontext.AppendValue(dst, new(windows.StringOf(cut(text, limit)+"…")))
}

// cut returns at most limit bytes of a text, without splitting a character.
func cut(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	for least := limit - utf8.UTFMax; limit > least && !utf8.RuneStart(text[limit]); {
		limit--
	}
	return text[:limit]
}
