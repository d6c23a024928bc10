package twins

import (
	"encoding/json"
	"fmt"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/twinpath"
	"github.com/gemello/gemello/windows"
)

// appendRow appends the row of a twin, which may be nil, as a JSON array: first the values at the
// paths, then those of the enrichments, and last the selection. The values at the paths are taken from
// columns, which is either the twin or nil.
func (t *Table) appendRow(dst []byte, key string, twin, columns *device.Twin) []byte {
	dst = append(dst, '[')
	for _, path := range t.o.Paths {
		dst = append(twinpath.AppendJSON(dst, columns, path), ',')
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
	v, ok := jsontext.Parse(text)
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
