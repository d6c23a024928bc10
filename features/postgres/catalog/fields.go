package catalog

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// Limits of [fields].
const (
	maxFields  = 4 * maxColumns
	maxMembers = 100 // of a nested object, which may be used as a map
	maxDepth   = 3
	maxName    = 128 // bytes
)

// fields are the members of some records, by [pathKey]. Unlike a sample of package fields, they ignore case,
// know times from other strings, and count the values of each type.
type fields map[string]field

type field struct {
	path       []string
	values     [syntax.TypeJSON + 1]int // by type
	votes      float64                  // decides which fields are kept; see addRecord
	fractional bool                     // a number was not whole
}

// pathKey returns the key of a path, or of a name if the path is nil.
func pathKey(path []string, name string) string {
	if path != nil {
		name = strings.Join(path, "\x00")
	}
	return strings.ToLower(name)
}

// addRecord counts the members of a record that stands for weight records. Each record gives a vote to each of
// its fields, but a very wide record has to divide its votes, so that its names cannot displace all others.
func (fs fields) addRecord(object map[string]any, weight int) {
	fs.add(nil, object, weight, float64(weight*maxMembers)/float64(max(len(object), maxMembers)))
	if len(fs) > 4*maxFields {
		fs.trim()
	}
}

// ranked returns the fields with the most votes first, and among equals those at the top of the records.
func (fs fields) ranked() []field {
	return slices.SortedFunc(maps.Values(fs), func(a, b field) int {
		return cmp.Or(cmp.Compare(b.votes, a.votes), cmp.Compare(len(a.path), len(b.path)), slices.Compare(a.path, b.path))
	})
}

// trim keeps the first maxFields of the ranked fields.
func (fs fields) trim() {
	for _, f := range fs.ranked()[min(len(fs), maxFields):] {
		delete(fs, pathKey(f.path, ""))
	}
}

// aged returns a copy with half the votes. Otherwise a record that is in every sample would outvote new fields.
func (fs fields) aged() fields {
	next := make(fields, len(fs))
	for key, f := range fs {
		f.votes /= 2
		next[key] = f
	}
	return next
}

// add counts the members of the object at a path.
func (fs fields) add(parent []string, object map[string]any, weight int, votes float64) {
	if len(parent) == maxDepth || len(parent) > 0 && len(object) > maxMembers {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(object)) {
		path := append(slices.Clip(parent), name)
		key := pathKey(path, "")
		f, known := fs[key]
		if !known {
			if name == "" || len(name) > maxName || strings.ContainsRune(name, 0) {
				continue
			}
			f.path = path
		} else if strings.Join(path, "\x00") == key { // a name without quotes means the field in lower case
			f.path = path
		}
		switch v := object[name].(type) {
		case bool:
			f.values[syntax.TypeBoolean] += weight
		case json.Number:
			f.values[syntax.TypeDouble] += weight
			_, decimals, _ := strings.Cut(string(v), ".")
			f.fractional = f.fractional || strings.Trim(decimals, "0") != ""
		case string:
			if _, isTime := windows.RecognizeTime(v); isTime {
				f.values[syntax.TypeTimestamp] += weight
			} else {
				f.values[syntax.TypeText] += weight
			}
		case []any, map[string]any:
			f.values[syntax.TypeJSON] += weight
		}
		f.votes += votes
		fs[key] = f
		if members, ok := object[name].(map[string]any); ok {
			fs.add(path, members, weight, votes)
		}
	}
}

func (f field) count() (n int) {
	for _, values := range f.values {
		n += values
	}
	return n
}

// commonType returns the type of most values, except that a tenth of the values is enough for numbers. A text
// in a column of numbers causes a notice, but numbers in a column of text would silently be sorted as text.
// The type is unknown if all values are null.
func (f field) commonType() syntax.Type {
	if numbers := f.values[syntax.TypeDouble]; numbers > 0 && 10*numbers >= f.count() {
		return syntax.TypeDouble
	}
	common := syntax.TypeUnknown
	for _, t := range []syntax.Type{syntax.TypeDouble, syntax.TypeTimestamp, syntax.TypeBoolean, syntax.TypeText, syntax.TypeJSON} {
		if f.values[t] > f.values[common] {
			common = t
		}
	}
	return common
}
