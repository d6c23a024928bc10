package settings

import (
	"fmt"
	"reflect"
	"testing"
)

func TestOnlyTheirReadersPayForAssignments(t *testing.T) {
	t.Parallel()
	log := newLog(t)
	s := node(t, log)
	const a, b, r = SensorAssignment + "a", SensorAssignment + "b", SensorRule + "r"
	put(t, s, r, "rule")
	put(t, s, a, "1")
	known := s.Version()
	put(t, s, b, "2")

	err := s.Transact(within(t), func(values map[string][]byte) ([]Entry, error) {
		if scanned, _ := s.WithPrefix(""); len(values)+len(scanned)+len(s.Snapshot()) != 3 {
			t.Errorf("the rule is not alone in %q, %q and %q", values, scanned, s.Snapshot())
		}
		return nil, nil
	})
	if err != nil || string(s.Get(a)) != "1" || len(node(t, log).Backup()) != 3 {
		t.Errorf("an assignment is %q, a backup has %q, and the error is %v", s.Get(a), s.Backup(), err)
	}

	wantSince := func(version uint64, assignments map[string][]byte) {
		t.Helper()
		want := SensorChanges{Version: s.Version(), Rules: map[string][]byte{r: []byte("rule")}, Assignments: assignments}
		if got := s.SensorsSince(version); !reflect.DeepEqual(got, want) {
			t.Errorf("the changes since %d are %+v, want %+v", version, got, want)
		}
	}
	wantSince(known, map[string][]byte{b: []byte("2")})
	if err := s.Put(within(t), Entry{Key: a}); err != nil {
		t.Fatal(err)
	}
	wantSince(known, map[string][]byte{a: nil, b: []byte("2")})
	wantSince(s.Version(), map[string][]byte{})
}

func TestAReaderThatIsFarBehindGetsAllAssignments(t *testing.T) {
	t.Parallel()
	s := node(t, newLog(t))
	put(t, s, SensorAssignment+"first", "1")
	known := s.Version()

	entries := make([]Entry, maxRecentAssignments)
	for i := range entries {
		entries[i] = Entry{Key: fmt.Sprint(SensorAssignment, i), Value: []byte("1")}
	}
	if err := s.Put(within(t), entries...); err != nil {
		t.Fatal(err)
	}

	if got := s.SensorsSince(known); !got.Whole || len(got.Assignments) != len(entries)+1 {
		t.Errorf("the reader gets %d assignments, and Whole is %v", len(got.Assignments), got.Whole)
	}
	if got := s.SensorsSince(s.Version() - 1); got.Whole || len(got.Assignments) != 1 {
		t.Errorf("a reader that lacks one change gets %d assignments", len(got.Assignments))
	}
}
