package session

import (
	"encoding/binary"
	"math"

	"github.com/gemello/gemello/persistence/spool"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// resultItem is a row or, if Row is nil, a notice.
type resultItem struct {
	Row    []windows.Value
	Notice string
}

// noticeKind takes the place of the kind of a row's first value.
const noticeKind = 0xff

// appendItem appends the record that stands for an item in a spool.
func appendItem(b []byte, item resultItem) []byte {
	if item.Row == nil {
		return append(append(b, noticeKind), item.Notice...)
	}
	for i := range item.Row {
		b = appendValue(b, &item.Row[i])
	}
	return b
}

// nextItem waits for the next item of a spool. It returns false after the last item, and with an error.
func nextItem(s *spool.Spool) (item resultItem, ok bool, err error) {
	b, ok, err := s.Next(nil) // objects and arrays keep referring to their record
	if !ok {
		return item, false, err
	}
	if len(b) > 0 && b[0] == noticeKind {
		return resultItem{Notice: string(b[1:])}, true, nil
	}
	item.Row = make([]windows.Value, 0, 8)
	for len(b) > 0 {
		var v windows.Value
		v, b = cutValue(b)
		item.Row = append(item.Row, v)
	}
	return item, true, nil
}

// appendValue appends a kind, eight bytes, and for a value of variable size as many bytes as those eight say.
func appendValue(b []byte, v *windows.Value) []byte {
	var number uint64
	var text string
	switch v.Kind() {
	case windows.Bit:
		if v.Bit() {
			number = 1
		}
	case windows.Bigint:
		number = uint64(v.Bigint())
	case windows.Float:
		number = math.Float64bits(v.Float())
	case windows.Datetime:
		number = uint64(v.Datetime())
	case windows.String:
		text = v.Str()
	case windows.Record, windows.Array:
		text = string(jsontext.AppendValue(nil, v))
	}
	return append(binary.BigEndian.AppendUint64(append(b, byte(v.Kind())), number+uint64(len(text))), text...)
}

func cutValue(b []byte) (v windows.Value, rest []byte) {
	kind, number, rest := windows.Kind(b[0]), binary.BigEndian.Uint64(b[1:]), b[9:]
	switch kind {
	case windows.Bit:
		v = windows.BitOf(number == 1)
	case windows.Bigint:
		v = windows.BigintOf(int64(number))
	case windows.Float:
		v = windows.FloatOf(math.Float64frombits(number))
	case windows.Datetime:
		v = windows.DatetimeOf(windows.Tick(number))
	case windows.String, windows.Record, windows.Array:
		v = windows.StringOf(string(rest[:number]))
		if kind != windows.String {
			if parsed, ok := jsontext.Parse(rest[:number]); ok {
				v = parsed
			}
		}
		rest = rest[number:]
	}
	return v, rest
}

// cloneRow returns a row that shares no memory with the query that has made it.
func cloneRow(row []windows.Value) []windows.Value {
	clone := make([]windows.Value, len(row))
	for i := range row {
		clone[i], _ = cutValue(appendValue(nil, &row[i]))
	}
	return clone
}
