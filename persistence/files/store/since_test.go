package store

import (
	"errors"
	"testing"
	"time"
)

func TestAViewHidesWhatWasWrittenBefore(t *testing.T) {
	s := open(t, nil)
	putBlock(t, s, "d1/f", 1, "committed")
	commit(t, s, "d1/f", list(Latest, 1))
	putBlock(t, s, "d1/f", 2, "waiting")
	// The view begins ahead of the file system's clock, and must still see its own writes.
	view := s.Since(time.Now().Add(time.Hour).Truncate(time.Minute))
	if _, err := view.Stat(t.Context(), ref("d1/f")); !errors.Is(err, ErrNotFound) {
		t.Errorf("Stat: %v", err)
	}
	if _, _, _, err := view.Blocks(t.Context(), ref("d1/f")); !errors.Is(err, ErrNotFound) {
		t.Errorf("Blocks: %v", err)
	}
	if _, err := view.Change(t.Context(), ref("d1/f"), func(*Properties) error { return nil }); !errors.Is(err, ErrNotFound) {
		t.Errorf("Change: %v", err)
	}
	for n := 1; n <= 2; n++ {
		if _, err := view.Commit(t.Context(), ref("d1/f"), list(Latest, n), Properties{}, nil); !errors.Is(err, ErrBlockMissing) {
			t.Errorf("a list of block %d: %v", n, err)
		}
	}
	putBlock(t, view, "d1/f", 3, "own")
	commit(t, view, "d1/f", list(Latest, 3))
	if got := read(t, view, "d1/f"); got != "own" {
		t.Errorf("its own file has %q", got)
	}
	checkUsage(t, s, "afterwards")
}
