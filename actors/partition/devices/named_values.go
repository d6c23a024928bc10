package devices

import (
	"errors"
	"maps"
	"slices"
	"sort"
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
)

// namedValues keeps small values of a devices core by name, over its store: those
// changed since the last save in memory. A name is a kind letter and text. In
// the state topic its key is a slash and the name, which no device id begins
// with.
type namedValues struct {
	state   windows.State
	changed map[string][]byte   // nil: deleted
	touched map[string]struct{} // changed since the last take
	order   changedOrder        // the names in changed
	bytes   int64               // of the names and values in changed
}

func newNamedValues(state windows.State) namedValues {
	return namedValues{state: state, changed: map[string][]byte{}, touched: map[string]struct{}{}}
}

func valueKey(name string) []byte { return append([]byte{0, 1}, name...) }

// get returns nil for a name that is absent.
func (s *namedValues) get(name string) ([]byte, error) {
	if v, ok := s.changed[name]; ok {
		return v, nil
	}
	return s.state.Get(valueKey(name))
}

// put keeps v, which must not be changed any more; nil deletes.
func (s *namedValues) put(name string, v []byte) {
	s.change(name, v)
	s.touched[name] = struct{}{}
}

func (s *namedValues) change(name string, v []byte) {
	if old, ok := s.changed[name]; ok {
		s.bytes -= int64(len(name) + len(old))
	} else {
		s.order.add(name)
	}
	s.changed[name] = v
	s.bytes += int64(len(name) + len(v))
}

// scan visits the names that begin with prefix and lie above after, in order,
// until visit returns false or an error. What visit changes is not seen.
func (s *namedValues) scan(prefix, after string, visit func(name string, v []byte) (bool, error)) error {
	after = max(after, prefix)
	names := s.order.above(after)
	names = names[:sort.Search(len(names), func(i int) bool { return !strings.HasPrefix(names[i], prefix) })]
	more, passed := true, "" // passed is the last of the changed names so far; it hides the stored value
	upTo := func(limit string, all bool) error {
		for more && len(names) > 0 && (all || names[0] <= limit) {
			name := names[0]
			names, passed = names[1:], name
			if v := s.changed[name]; v != nil {
				var err error
				if more, err = visit(name, v); err != nil {
					return err
				}
			}
		}
		return nil
	}
	lo, hi := append(valueKey(after), 0), partition.PrefixEnd(valueKey(prefix))
	err := s.state.Scan(lo, hi, func(k, v []byte) error {
		name := string(k[2:])
		if err := upTo(name, false); err != nil {
			return err
		}
		if !more {
			return errEnough
		}
		if name == passed {
			return nil
		}
		var err error
		if more, err = visit(name, slices.Clone(v)); err == nil && !more {
			err = errEnough
		}
		return err
	})
	if err != nil && !errors.Is(err, errEnough) {
		return err
	}
	return upTo("", true)
}

// take emits the changelog of what was touched.
func (s *namedValues) take(d *Core, e *partition.Effects, topic uint32) {
	for _, name := range slices.Sorted(maps.Keys(s.touched)) {
		v := s.changed[name]
		b := e.Room()
		from := len(b)
		b = append(append(b, '/'), name...)
		mid := len(b)
		b = append(b, v...)
		e.Done(topic, b, from, mid)
		e.Alongside()
		if v == nil {
			e.Tombstone()
		}
	}
	clear(s.touched)
}

// save writes what was changed.
func (s *namedValues) save(b windows.Batch) {
	for _, name := range s.order.above("") {
		k := valueKey(name)
		if v := s.changed[name]; v != nil {
			b.Set(k, v)
		} else {
			b.DeleteRange(k, append(slices.Clone(k), 0))
		}
	}
	// A cleared map would keep the size of the largest import.
	s.changed, s.order, s.bytes = map[string][]byte{}, changedOrder{}, 0
}

// restore takes a record of the state topic; it reports false when the key is
// another's.
func (s *namedValues) restore(key string, v []byte) bool {
	name, ok := strings.CutPrefix(key, "/")
	if ok {
		s.change(name, slices.Clone(v))
	}
	return ok
}
