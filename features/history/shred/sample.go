package shred

import (
	"slices"
	"strings"
	"unicode"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// SampleRows is how many rows a [Sample] should get.
const SampleRows = 1024

const (
	// maxDepth is the length of the longest path of a column.
	maxDepth = 4
	// A sample looks at the first maxMembers members of a row, and counts at most maxTallies different names.
	maxMembers, maxTallies = 512, 4096
	// longText is the average length from which texts that do not repeat are taken for IDs or encoded data.
	longText = 32
)

// Sample counts the members of some rows of a file. The zero value is empty.
type Sample struct {
	// OfResults says that the rows are those of windows. A query has named their members, so even a rare member gets a
	// column. Other programs would otherwise read its values as NULL.
	OfResults bool

	rows    int64
	tallies map[string]*tally // by the key of the path

	// The current row.
	walker  jsontext.Walker
	sender  []byte
	path    []string
	members int
	key     []byte
}

// tally describes the values of one member, apart from NULL and records.
type tally struct {
	path    []string // as it was first seen
	values  int64
	fitting [history.Boolean + 1]int64 // by type
	// Of the texts that are neither a time nor the row's key:
	hashes []uint64
	bytes  int64
}

// Add counts the members of a row.
func (s *Sample) Add(r *history.Row) {
	if s.rows++; s.tallies == nil {
		s.tallies = map[string]*tally{}
	}
	if len(s.tallies)+maxMembers > maxTallies { // a device with random names must not crowd out the others
		for key, t := range s.tallies {
			if t.values == 1 {
				delete(s.tallies, key)
			}
		}
	}
	s.sender, s.path, s.members = r.Key, s.path[:0], 0
	s.walker.Walk(objectOf(r), s) // the members before a fault do no harm
}

// Leave implements [jsontext.Visitor].
func (s *Sample) Leave() { s.path = s.path[:len(s.path)-1] }

// Member implements [jsontext.Visitor].
func (s *Sample) Member(name string, v windows.Value) (enter bool) {
	if s.members++; s.members > maxMembers || v.IsNull() || !isColumnName(name) {
		return false
	}
	s.path = append(s.path, name)
	if v.Kind() == windows.Record && len(s.path) < maxDepth {
		return true
	}
	defer s.Leave()
	s.key = appendKey(s.key[:0], s.path)
	t := s.tallies[string(s.key)]
	if t == nil {
		if len(s.tallies) == maxTallies {
			return false
		}
		t = &tally{}
		for _, name := range s.path {
			t.path = append(t.path, strings.Clone(name))
		}
		s.tallies[string(s.key)] = t
	}
	t.add(&v, s.sender)
	return false
}

func isColumnName(name string) bool {
	return name != "" && len(name) <= maxName && !strings.ContainsFunc(name, unicode.IsControl)
}

// appendKey appends the same bytes for all spellings of a path.
func appendKey(dst []byte, path []string) []byte {
	for _, name := range path {
		dst = append(appendFolded(dst, name), 0)
	}
	return dst
}

func (t *tally) add(v *windows.Value, sender []byte) {
	t.values++
	for kind := history.Number; kind <= history.Boolean; kind++ {
		if fits(v, kind) {
			t.fitting[kind]++
		}
	}
	if text := v.Str(); text != "" && text != string(sender) {
		if _, isTime := windows.RecognizeTime(text); !isTime {
			t.hashes, t.bytes = append(t.hashes, hashOn(emptyHash, text)), t.bytes+int64(len(text))
		}
	}
}

// usualType returns the type that holds the most values. Whole numbers get a Number column, because the
// next reading may have a fraction, unless they are too large for it.
func (t *tally) usualType() history.FieldType {
	return history.FieldType(slices.Index(t.fitting[:], slices.Max(t.fitting[:])))
}

// hasOtherType reports whether a column of some type would lack nearly all of many values.
func (t *tally) hasOtherType(current history.FieldType) bool {
	return t.values >= 16 && 10*t.fitting[current] < t.values
}

// typeFor returns the type that an existing column has from now on. declared may be 0.
func (t *tally) typeFor(current, declared history.FieldType, isResult bool) history.FieldType {
	switch {
	case t.fitting[declared] > 0: // a type without devices must not empty the column
		return declared
	case declared != 0 || !isResult || !t.hasOtherType(current):
		return current
	}

	// The files of results last for years, so a first day of "unavailable" must not decide. A type changes only in
	// one direction, or writing that day again would change it back.
	order := []history.FieldType{history.Text, history.Boolean, history.Number, history.Integer}
	return order[max(slices.Index(order, current), slices.Index(order, t.usualType()))]
}

// isOpaque reports whether the values are long texts that do not repeat. Their column would be as large
// as the part of the body that has them, and nobody groups by such texts.
func (t *tally) isOpaque() bool {
	return t.bytes >= longText*t.values && 2*int64(len(slices.Compact(slices.Sorted(slices.Values(t.hashes))))) > t.values
}
