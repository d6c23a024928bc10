package deletions

import (
	"context"
	"maps"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/settings"
)

type memory struct {
	values  map[string][]byte
	version uint64
}

func (m *memory) Version() uint64                     { return m.version }
func (m *memory) CatchUpShared(context.Context) error { return nil }

func (m *memory) WithPrefix(string) (map[string][]byte, uint64) {
	return maps.Clone(m.values), m.version
}

func (m *memory) Transact(_ context.Context, change func(map[string][]byte) ([]settings.Entry, error)) error {
	entries, err := change(m.values)
	for _, e := range entries {
		if m.values[e.Key] = e.Value; e.Value == nil {
			delete(m.values, e.Key)
		}
	}
	m.version++
	return err
}

func TestStampsGrowAlsoIfTheClockGoesBackAndDeletionsAreDropped(t *testing.T) {
	m := &memory{values: map[string][]byte{}}
	s := NewStore(m)
	load := func(err error) Set {
		t.Helper()
		set, loadErr := s.Load(t.Context())
		if err != nil || loadErr != nil {
			t.Fatal(err, loadErr)
		}
		return set
	}
	add := func(id string, through int64) Set {
		return load(m.Transact(t.Context(), func(values map[string][]byte) ([]settings.Entry, error) { return Hide(values, id, through, nil) }))
	}
	add("a", 1000)
	edition := string(m.values[settings.HistoryEdited])
	add("b", 900)
	first := add("c", 800)
	if got := string(m.values["history-deleted/b"]); got != `{"version":1,"through":900,"stamp":1001}` || string(m.values[settings.HistoryEdited]) == edition {
		t.Errorf("the settings are %q", m.values)
	}
	if b := []byte("b"); !first.Hides(b, 900, 1000) || first.Hides(b, 901, 0) || first.Hides(b, 1, 1001) || first.Hides([]byte("d"), 0, 0) {
		t.Errorf("the set %v hides the wrong rows", first)
	}
	add("a", 700)
	if left := load(s.Drop(t.Context(), first.After(0))).After(0); len(left) != 1 || left[0] != (Deletion{Device: "a", Through: 1000, Stamp: 1003}) {
		t.Errorf("after a repeated deletion, %v are left", left)
	}
	if set := load(s.Drop(t.Context(), load(nil).After(0))); set.Stamp() != 1003 {
		t.Errorf("the newest deletion was dropped: %v", set)
	}

	m.values["history-deleted/z"], m.version = []byte(`{"version":2}`), m.version+1
	if set, err := s.Load(t.Context()); set.Stamp() != 0 || err == nil || !strings.Contains(err.Error(), "upgrade") {
		t.Errorf("a newer format gives %v, %v", set, err)
	}
}
