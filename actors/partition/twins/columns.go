package twins

import (
	"encoding/json"
	"fmt"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// appendRow appends the row of a twin, which may be nil, as a JSON array: first the values at the
// paths, then those of the enrichments, and last the selection. The values at the paths are taken from
// columns, which is either the twin or nil.
func (t *Table) appendRow(dst []byte, key string, twin, columns *device.Twin) []byte {
	dst = append(dst, '[')
	for _, path := range t.o.Paths {
		dst = append(appendValue(dst, columns, path), ',')
	}
	for i := range t.enrichments {
		text, _ := json.Marshal(t.enrichments[i].Resolve(twin)) // every string can be encoded
		dst = append(append(dst, text...), ',')
	}
	if t.o.Selectors != nil {
		dst = t.appendSelection(dst, key, twin)
	}
	if dst[len(dst)-1] == ',' {
		dst = dst[:len(dst)-1]
	}
	return append(dst, ']')
}

// Values returns the values of a twin at the paths of a scanner's twin columns, and the size of their JSON.
// The values do not refer to the twin.
func Values(twin *device.Twin, paths [][]string) (values []windows.Value, size int) {
	for _, path := range paths {
		text := appendValue(nil, twin, path)
		v, _ := sql.ParseJSON(text) // a twin is valid JSON
		values, size = append(values, v), size+len(text)
	}
	return values, size
}

// appendValue appends the JSON value at a path. As in routes, a name in another case matches if no
// member has exactly that name.
func appendValue(dst []byte, twin *device.Twin, path []string) []byte {
	var v device.View
	switch {
	case twin == nil:
	case len(path) == 0:
		dst = twin.Tags.Members().AppendJSON(append(dst, `{"tags":`...))
		return append(appendValue(append(dst, `,"properties":`...), twin, []string{"properties"}), '}')
	case path[0] == "tags":
		v, path = twin.Tags.Members(), path[1:]
	case len(path) == 1:
		dst = twin.Desired.View().AppendJSON(append(dst, `{"desired":`...))
		return append(twin.Reported.View().AppendJSON(append(dst, `,"reported":`...)), '}')
	case path[1] == "desired":
		v, path = twin.Desired.View(), path[2:]
	default:
		v, path = twin.Reported.View(), path[2:]
	}
	for i, name := range path {
		var text string
		if v, text = v.Member(name, true); text != "" && i == len(path)-1 {
			return append(dst, text...)
		}
	}
	return v.AppendJSON(dst)
}

// row is the columns of all twins that have the same values.
type row struct {
	text   string // as appendRow wrote it; the values refer to it
	values []windows.Value
	bytes  int64 // of memory
	owners int
	number uint32 // in the table
}

// Estimated sizes in memory.
const (
	valueBytes      = 64
	rowBytes        = 160
	cacheEntryBytes = 64 // without the key
)

// parseRow reads the text of a row, and keeps it.
func parseRow(text []byte) (*row, error) {
	v, ok := sql.ParseJSON(text)
	if !ok || v.Kind() != windows.Array {
		return nil, fmt.Errorf("%w: the device twin fields that were stored for a query are not valid JSON", partition.ErrCorrupt)
	}
	return &row{text: partition.Text(text), values: v.Array(), bytes: rowBytes + int64(len(text)) + valueBytes*countValues(v)}, nil
}

func countValues(v windows.Value) int64 {
	n := int64(1)
	switch v.Kind() {
	case windows.Array:
		for _, element := range v.Array() {
			n += countValues(element)
		}
	case windows.Record:
		for _, f := range v.Record().Fields {
			n += countValues(f.Value)
		}
	}
	return n
}
