package latest

import (
	"bytes"
	"encoding/binary"
	"iter"
	"slices"
	"strings"
	"time"
)

// Limits of the values of one device or module.
const (
	MaxFields = 256
	MaxBytes  = 16 << 10 // of the encoded values
	MaxValue  = 1 << 10  // bytes of one value as JSON
	MaxPath   = 255      // bytes of the names in a path, plus one for each name
	MaxDepth  = 16       // names in a path
)

// truncatedFor is how long, in milliseconds, a device must send within the limits until its values
// no longer count as truncated.
const truncatedFor = 24 * 60 * 60 * 1000

// The layout is described in docs/internals/formats/device-state.md.
const (
	headerSize = 10 // the period and the time of the last truncation
	fieldHead  = 9  // the lengths of the path and the value, and the time
	timeAt     = 3  // in a field
	maxTime    = 1<<47 - 1
	// endOfName follows each name of a path. UTF-8 never contains this byte, so one path lies below
	// another exactly if the other is its prefix.
	endOfName = 0xff
	// unfitPrefix begins the path of an entry that says that the field with the following name is unfit.
	// UTF-8 never contains this byte either. The entry has the time of the newest unfit reading, and the
	// time of the first as its value.
	unfitPrefix = 0xfe
	timeSize    = 6
	// topicPrefix likewise begins the path of an entry with the MQTT topic of a bare value: see topics.go.
	topicPrefix = 0xfd
	// typedBit is the highest bit of a value's length. It says that the path begins with a field of a type.
	typedAt  = 2
	typedBit = 0x80
)

// Period counts how often a hub has turned its latest values on or off. The values are on in odd
// periods, and each period begins without values. A hub that has never kept values is in period 0.
type Period uint32

// On reports whether values are kept in the period.
func (p Period) On() bool { return p%2 == 1 }

// Values are the encoded fields of one device or module, in the order of their first arrival. They
// contain no pointers, so the garbage collector does not scan them. The empty slice has no fields.
type Values []byte

// In returns the values if they belong to the period, and otherwise nil.
func (v Values) In(p Period) Values {
	if len(v) == 0 || Period(binary.LittleEndian.Uint32(v)) != p {
		return nil
	}
	return v
}

// Truncated reports whether a limit has recently caused the loss of a field or value.
func (v Values) Truncated() bool { return len(v) > 0 && getTime(v[4:]) != 0 }

func getTime(b []byte) int64 {
	return int64(binary.LittleEndian.Uint32(b)) | int64(binary.LittleEndian.Uint16(b[4:]))<<32
}

func putTime(b []byte, ms int64) {
	binary.LittleEndian.PutUint32(b, uint32(ms))
	binary.LittleEndian.PutUint16(b[4:], uint16(ms>>32))
}

// bounds returns where the value of the field at an offset begins, and where the field ends.
func (v Values) bounds(at int) (value, end int) {
	value = at + fieldHead + int(v[at])
	return value, value + int(binary.LittleEndian.Uint16(v[at+1:])&^(typedBit<<8))
}

// isValue reports whether the entry at an offset is the value of a field, and no note about a field.
func (v Values) isValue(at int) bool { return !v.isUnfit(at) && !v.isTopic(at) }

func (v Values) isTopic(at int) bool { return v[at+fieldHead] == topicPrefix }

func (v Values) isTyped(at int) bool { return v[at+typedAt]&typedBit != 0 }

// time also works during a merge.
func (v Values) time(at int) int64 { return getTime(v[at+timeAt:]) & maxTime }

// Valid reports whether stored bytes have the layout of values, which all other methods assume.
func (v Values) Valid() bool {
	if len(v) == 0 {
		return true
	}
	at := headerSize
	for at+fieldHead <= len(v) {
		value, end := v.bounds(at)
		if end > len(v) || v[at] == 0 || v[value-1] != endOfName || value == end || getTime(v[at+timeAt:]) > maxTime {
			return false
		}
		if v.isUnfit(at) && end-value != timeSize {
			return false
		}
		at = end
	}
	return at == len(v) && len(v) <= MaxBytes
}

// all yields the offset and the path of each field.
func (v Values) all() iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		for at := headerSize; at < len(v); {
			value, end := v.bounds(at)
			if !yield(at, v[at+fieldHead:value]) {
				return
			}
			at = end
		}
	}
}

// Field is one decoded field.
type Field struct {
	Names []string  // the path
	Value string    // as JSON
	Time  time.Time // when the message arrived, or when a device with a type measured the value
}

// Fields returns all fields that have a value, sorted by path.
func (v Values) Fields() []Field { return v.below(nil) }

// below returns the fields whose encoded path has a prefix, sorted and without the prefix.
func (v Values) below(prefix []byte) (fields []Field) {
	for at, path := range v.all() {
		if len(path) > len(prefix) && hasPrefix(path, prefix) && v.isValue(at) {
			value, end := v.bounds(at)
			fields = append(fields, Field{
				Names: strings.Split(string(path[len(prefix):len(path)-1]), "\xff"),
				Value: string(v[value:end]), Time: time.UnixMilli(getTime(v[at+timeAt:])).UTC(),
			})
		}
	}
	slices.SortFunc(fields, func(a, b Field) int { return slices.Compare(a.Names, b.Names) })
	return fields
}

func hasPrefix(path, prefix []byte) bool {
	return len(path) >= len(prefix) && string(path[:len(prefix)]) == string(prefix)
}

// Find returns the JSON at a path: the value of a field, or an object with the fields below the
// path. If a field lies on the way, Find returns its value, and used is less than len(names). The
// text is empty if the path leads nowhere.
func (v Values) Find(names []string) (text string, used int) {
	var room [MaxPath]byte
	wanted := v.appendPath(room[:0], names)
	for at, path := range v.all() {
		switch {
		case !v.isValue(at):
		case hasPrefix(wanted, path):
			for _, c := range path {
				if c == endOfName {
					used++
				}
			}
			value, end := v.bounds(at)
			return string(v[value:end]), used
		case hasPrefix(path, wanted):
			return string(appendObject(nil, v.below(wanted), 0)), len(names)
		}
	}
	return "", 0
}

// appendPath encodes a path. It spells the first name as the device's type does, unless a value has that name.
func (v Values) appendPath(dst []byte, names []string) []byte {
	for i, name := range names {
		from := len(dst)
		dst = append(dst, name...)
		if i == 0 {
			dst = append(dst[:from], v.spelling(dst[from:])...)
		}
		dst = append(dst, endOfName)
	}
	return dst
}

func (v Values) spelling(name []byte) []byte {
	found := name
	for at, path := range v.all() {
		switch {
		case len(path) > len(name) && path[len(name)] == endOfName && hasPrefix(path, name):
			return name
		case v.isTyped(at) && !v.isUnfit(at) && bytes.EqualFold(firstName(path), name):
			found = firstName(path)
		}
	}
	return found
}

// firstName returns the name of the top-level field to which a path belongs.
func firstName(path []byte) []byte {
	if path[0] == unfitPrefix {
		path = path[1:]
	}
	return path[:bytes.IndexByte(path, endOfName)]
}

// appendObject renders sorted fields that agree in their first depth names.
func appendObject(dst []byte, fields []Field, depth int) []byte {
	dst = append(dst, '{')
	for len(fields) > 0 {
		name, n := fields[0].Names[depth], 1
		isValue := len(fields[0].Names) == depth+1
		for !isValue && n < len(fields) && fields[n].Names[depth] == name {
			n++
		}
		dst = append(appendName(dst, name), ':')
		if isValue {
			dst = append(dst, fields[0].Value...)
		} else {
			dst = appendObject(dst, fields[:n], depth+1)
		}
		if fields = fields[n:]; len(fields) > 0 {
			dst = append(dst, ',')
		}
	}
	return append(dst, '}')
}

func appendName(dst []byte, name string) []byte {
	const hex = "0123456789abcdef"
	dst = append(dst, '"')
	for _, c := range []byte(name) {
		switch {
		case c == '"' || c == '\\':
			dst = append(dst, '\\', c)
		case c < ' ':
			dst = append(dst, '\\', 'u', '0', '0', hex[c>>4], hex[c&15])
		default:
			dst = append(dst, c)
		}
	}
	return append(dst, '"')
}

// Report is the answer to a request for the values of one device or module.
type Report struct {
	Enabled bool // the hub keeps latest values
	Values  Values
	TooOld  TooOld
}

// TooOld counts a sender's readings in which a value was older than the latest value of its field. A
// slow upload causes such readings, and so does a clock that has jumped back.
type TooOld struct {
	Count int64     `json:"count"`
	Last  time.Time `json:"last"` // when the last one arrived
}
