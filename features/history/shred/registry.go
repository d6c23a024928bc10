package shred

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/persistence/history"
)

const (
	// MaxFields limits the entries of a [Registry].
	MaxFields = 256
	// A new field needs a value in one of frequent rows. Once half of the registry is taken, it needs a value
	// in one of veryFrequent rows, so that many minor fields cannot take the place of a main field.
	frequent, veryFrequent = 100, 4
	// linger is how long files keep a column that has no values in their samples. Outside tools see only the
	// columns, so they would otherwise miss the values of a field whenever that field is rare.
	linger = 7 * 24 * time.Hour
)

// Registry has the fields that the files of one source may have. It is stored in the manifest. Its methods
// never change it, but return another registry.
//
// A field keeps its type and its spelling for as long as any file has its column. Other programs read many
// files as one table, and would fail otherwise. The exceptions are in [tally.typeFor], and the files with the
// earlier type are then written again. The hub's own queries do not depend on the registry, because each file
// describes its columns.
type Registry []Entry

// Entry is a field of a [Registry].
type Entry struct {
	history.Field
	Use

	// Retyped is the number of the manifest that was current when the field last changed its type, or 0.
	Retyped int64 `json:"retyped,omitempty"`
}

// Use says when a field was last used.
type Use struct {
	// Seen is the source's uptime at which a sample last had a value for the field, in milliseconds.
	Seen int64 `json:"seen"`
	// Number is at least the number in the name of every file that has the field's column.
	Number int64 `json:"number"`
}

// Choose returns the columns of a file, and the registry after that choice. declared has the fields of
// device types or pipelines, and now has the current uptime and manifest number.
func (r Registry) Choose(s *Sample, declared []history.Field, now Use) ([]history.Field, Registry) {
	r = slices.Clone(r)
	for _, f := range s.candidates(declared) {
		isFrequent := f.values >= min(2, s.rows) && f.values*r.rarest() >= s.rows
		isResult := s.OfResults && len(r) < MaxFields/2
		if f.declared || isFrequent || isResult {
			r = r.add(f.Field, now)
		}
	}
	type choice struct {
		*Entry
		values int64
	}
	var choices []choice
	types := declaredTypes(declared)
	for i := range r {
		c, key := choice{Entry: &r[i]}, appendKey(nil, r[i].Path)
		if t := s.tallies[string(key)]; t != nil {
			declaredType := types[string(key)]
			if want := t.typeFor(c.Type, declaredType, s.OfResults); want != c.Type {
				c.Type, c.Retyped = want, now.Number
			}

			// If the devices have changed the type, the field's files end without new columns, and so does its type.
			c.values = t.fitting[c.Type]
			if t.hasOtherType(c.Type) && declaredType != c.Type {
				continue
			}
		}
		if c.values > 0 {
			c.Seen = now.Seen
		}

		// The sample of a merge can miss the only value of a result.
		isInUse := s.OfResults || now.Seen-c.Seen <= linger.Milliseconds()
		if c.Type != 0 && isInUse {
			choices = append(choices, c)
		}
	}
	slices.SortStableFunc(choices, func(a, b choice) int { return cmp.Compare(b.values, a.values) })
	var columns []history.Field
	for _, c := range choices[:min(len(choices), MaxColumns)] {
		c.Number = now.Number
		columns = append(columns, c.Field)
	}
	slices.SortFunc(columns, byPath)
	return columns, r
}

func byPath(a, b history.Field) int { return slices.Compare(a.Path, b.Path) }

func (r Registry) rarest() int64 {
	if len(r) < MaxFields/2 {
		return frequent
	}
	return veryFrequent
}

type candidate struct {
	history.Field
	values   int64 // that fit the type
	declared bool
}

// candidates returns the most frequent members of the sample that can have a column.
func (s *Sample) candidates(declared []history.Field) (list []candidate) {
	types := declaredTypes(declared)
	for key, t := range s.tallies {
		c := candidate{Field: history.Field{Path: t.path, Type: types[key]}}
		if c.declared = t.fitting[c.Type] > 0; !c.declared {
			c.Type = t.usualType()
		}

		c.values = t.fitting[c.Type]
		isWanted := c.declared || s.OfResults || !t.isOpaque()
		if c.values > 0 && isWanted {
			list = append(list, c)
		}
	}
	slices.SortFunc(list, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(b.values, a.values), byPath(a.Field, b.Field))
	})
	return list[:min(len(list), MaxColumns)]
}

// declaredTypes returns the types of fields by the keys of their paths. If device types disagree about a
// name, its type is 0, and the values decide.
func declaredTypes(declared []history.Field) map[string]history.FieldType {
	types := map[string]history.FieldType{}
	for _, f := range declared {
		key := string(appendKey(nil, f.Path))
		if other, known := types[key]; known && other != f.Type {
			f.Type = 0
		}
		types[key] = f.Type
	}
	return types
}

// add appends a new field with the spelling that its objects already have. It does nothing if the registry
// is full or has the field, or if a name would be both a column and an object.
func (r Registry) add(f history.Field, use Use) Registry {
	if len(r) >= MaxFields {
		return r
	}
	f.Path = slices.Clone(f.Path)
	for _, e := range r {
		shared := 0
		for shared < min(len(e.Path), len(f.Path)) && strings.EqualFold(e.Path[shared], f.Path[shared]) {
			shared++
		}
		if shared == min(len(e.Path), len(f.Path)) {
			return r
		}
		copy(f.Path, e.Path[:shared])
	}
	return append(r, Entry{Field: f, Use: use})
}

// With returns a registry that also has the fields of an existing file. Files must be added from the newest
// to the oldest.
func (r Registry) With(fields []history.Field, use Use) Registry {
	r = slices.Clone(r)
	for _, f := range fields {
		r = r.add(f, use)
	}
	return r
}

// Since returns the registry without the fields that no file with a number of at least oldest has. The
// result is never nil.
func (r Registry) Since(oldest int64) Registry {
	return slices.DeleteFunc(append(Registry{}, r...), func(e Entry) bool { return e.Number < oldest })
}

// Fields returns the fields in the order of their paths.
func (r Registry) Fields() (fields []history.Field) {
	for _, e := range r {
		if e.Type != 0 {
			fields = append(fields, e.Field)
		}
	}
	slices.SortFunc(fields, byPath)
	return fields
}

// Retyped returns the greatest [Entry.Retyped].
func (r Registry) Retyped() (number int64) {
	for i := range r {
		number = max(number, r[i].Retyped)
	}
	return number
}

// Contradicts reports whether the registry has another type for one of the columns of a file.
func (r Registry) Contradicts(columns []history.Field) bool {
	return slices.ContainsFunc(r, func(e Entry) bool {
		return e.Retyped > 0 && slices.ContainsFunc(columns, func(c history.Field) bool {
			return c.Type != e.Type && slices.EqualFunc(c.Path, e.Path, strings.EqualFold)
		})
	})
}
