package catalog

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group/protect"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/internal/duration"
)

const formatVersion = 1

// Stored is a type as the settings have it.
type Stored struct {
	Version int       `json:"version"`
	ETag    string    `json:"etag"`
	Updated time.Time `json:"updated"`
	definition.Type
}

// Tags returns the tags that decide how messages are read.
func (s *Stored) Tags() (protect.Tags, error) {
	t, err := driver.Compile(&s.Type)
	if err != nil {
		return nil, err
	}
	return t.Tags(), nil
}

// Entry is a decoded setting. It must not be changed.
type Entry struct {
	Stored
	// Compiled is nil if the node cannot use the type. Err then says why.
	Compiled *driver.Type
	Err      error

	value []byte
}

func decode(name string, value []byte) *Entry {
	e := &Entry{value: value}
	if err := json.Unmarshal(value, &e.Stored); err != nil || e.Version != formatVersion {
		e.Stored = Stored{Type: definition.Type{Name: name}}
		e.Err = fmt.Errorf("this version of gemello cannot read the type %s; upgrade the node, or delete the type", name)
	} else if e.Compiled, err = driver.Compile(&e.Type); err != nil {
		e.Err = fmt.Errorf("cannot compile the type %s: %s; apply it again", name, err.Error())
	}
	return e
}

// Set is the types of a hub at one time. It is immutable.
type Set struct {
	// Entries are in the order in which they are tried: by descending priority, and then by name.
	Entries []*Entry
	// Limits say when the latest values of the types' devices are stale. The result of With has none.
	Limits []query.TypeLimits
}

// newSet keeps the entries that have not changed, and thereby their statistics.
func newSet(values map[string][]byte, previous *Set) *Set {
	s := &Set{}
	for key, value := range values {
		name := strings.TrimPrefix(key, Prefix)
		e := cmp.Or(previous, s).Named(name)
		if e == nil || !bytes.Equal(e.value, value) {
			e = decode(name, value)
		}
		s.Entries = append(s.Entries, e)
	}
	slices.SortFunc(s.Entries, byPriority)
	s.Limits = limitsOf(s.Entries)
	return s
}

// limitsOf includes a type without limits if it can take devices away from a later type that has some.
func limitsOf(entries []*Entry) (all []query.TypeLimits) {
	needed := 0
	for _, e := range entries {
		if e.Compiled == nil {
			continue
		}
		limits := latest.Limits{}
		for _, f := range e.Fields {
			if age, _ := duration.Parse(f.StaleAfter); age > 0 {
				limits[strings.ToLower(f.Name)], needed = age, len(all)+1
			}
		}
		all = append(all, query.TypeLimits{Selector: e.Compiled.Selector, Limits: limits})
	}
	return all[:needed]
}

// Named returns the type with a name, or nil.
func (s *Set) Named(name string) *Entry {
	if i := slices.IndexFunc(s.Entries, func(e *Entry) bool { return e.Name == name }); i >= 0 {
		return s.Entries[i]
	}
	return nil
}

// Of returns the type of a device or module with a twin, or nil if it has no type.
func (s *Set) Of(deviceID string, twin *device.Twin) *Entry {
	row := query.TwinOf(deviceID, twin)
	for _, e := range s.Entries {
		if e.Compiled != nil && e.Compiled.Selector.Match(row) {
			return e
		}
	}
	return nil
}

// With returns a set that has an entry in place of the entry with the same name.
func (s *Set) With(e *Entry) *Set {
	entries := append(slices.DeleteFunc(slices.Clone(s.Entries), func(old *Entry) bool { return old.Name == e.Name }), e)
	slices.SortFunc(entries, byPriority)
	return &Set{Entries: entries}
}

func byPriority(a, b *Entry) int {
	return cmp.Or(cmp.Compare(b.Priority, a.Priority), cmp.Compare(a.Name, b.Name))
}
