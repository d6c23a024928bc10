package store

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
)

func list(from From, numbers ...int) []Listed {
	l := make([]Listed, 0, len(numbers))
	for _, n := range numbers {
		l = append(l, Listed{id(n), from})
	}
	return l
}

func commit(t *testing.T, s *Store, blob string, l []Listed) Properties {
	t.Helper()
	p, err := s.Commit(t.Context(), ref(blob), l, Properties{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// show lists what is committed and what waits.
func show(t *testing.T, s *Store, blob string) string {
	t.Helper()
	_, committed, waiting, err := s.Blocks(t.Context(), ref(blob))
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	for _, x := range committed {
		fmt.Fprintf(&b, "%s=%d ", x.ID, x.Size)
	}
	b.WriteByte('|')
	for _, x := range waiting {
		fmt.Fprintf(&b, " %s=%d", x.ID, x.Size)
	}
	return b.String()
}

func TestBlocksBecomeABlobInTheOrderOfTheList(t *testing.T) {
	s := open(t, nil)
	for _, n := range []int{3, 1, 2} {
		putBlock(t, s, "d/f", n, strings.Repeat(fmt.Sprint(n), n))
	}
	putBlock(t, s, "d/f", 1, "A") // replaces it
	if got, want := show(t, s, "d/f"), "| "+id(1)+"=1 "+id(2)+"=2 "+id(3)+"=3"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	commit(t, s, "d/f", list(Latest, 2, 1, 3, 1))
	if got := read(t, s, "d/f"); got != "22A333A" {
		t.Errorf("the blob is %q", got)
	}
	if got, want := show(t, s, "d/f"), id(2)+"=2 "+id(1)+"=1 "+id(3)+"=3 "+id(1)+"=1 |"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if s.Used() != 4*unit {
		t.Errorf("%d bytes are counted", s.Used())
	}
}

func TestAListMayReuseCommittedBlocks(t *testing.T) {
	s := open(t, nil)
	putBlock(t, s, "f", 1, "one")
	putBlock(t, s, "f", 2, "two")
	commit(t, s, "f", list(Waiting, 1, 2))
	putBlock(t, s, "f", 2, "TWO")
	putBlock(t, s, "f", 3, "three")
	if _, err := s.Commit(t.Context(), ref("f"), list(Waiting, 1), Properties{}, nil); !errors.Is(err, ErrBlockMissing) {
		t.Errorf("a committed block counts as one that waits: %v", err)
	}
	commit(t, s, "f", append(list(Committed, 2), list(Latest, 1, 2, 3)...))
	if got := read(t, s, "f"); got != "twooneTWOthree" {
		t.Errorf("the blob is %q", got)
	}
}

func TestAListThatIsSentAgainChangesNoContent(t *testing.T) {
	s := open(t, nil)
	putBlock(t, s, "f", 1, "one")
	first := commit(t, s, "f", list(Latest, 1))
	again := commit(t, s, "f", list(Latest, 1))
	if read(t, s, "f") != "one" || first.ETag == again.ETag || s.Used() != 2*unit {
		t.Errorf("%q, %d bytes, tags %s and %s", read(t, s, "f"), s.Used(), first.ETag, again.ETag)
	}
	if got, want := show(t, s, "f"), id(1)+"=3 |"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

func TestAnEmptyListMakesAnEmptyBlob(t *testing.T) {
	s := open(t, nil)
	commit(t, s, "f", nil)
	if got := read(t, s, "f"); got != "" {
		t.Errorf("it has %q", got)
	}
}

func TestIdsOfBlocksHaveOneLength(t *testing.T) {
	s := open(t, nil)
	putBlock(t, s, "f", 1, "x")
	for _, bad := range []string{"", "AA==", "not base64!", strings.Repeat("AAAA", 22)} {
		p := write(t, s, "f", "x")
		if err := s.PutBlock(t.Context(), ref("f"), bad, p); !errors.Is(err, ErrBlockID) {
			t.Errorf("id %q: %v", bad, err)
		}
		p.Discard()
	}
	if err := s.Forget(t.Context(), ref("f")); err != nil {
		t.Fatal(err)
	}
	if err := s.PutBlock(t.Context(), ref("f"), "AA==", write(t, s, "f", "x")); err != nil {
		t.Errorf("once the others are gone: %v", err)
	}
}

func TestBlocksSurviveARestartAndWaitSevenDays(t *testing.T) {
	s := open(t, nil)
	putBlock(t, s, "d/f", 1, "one")
	for _, c := range []struct {
		later time.Duration
		want  bool
	}{{keepBlocks - time.Hour, true}, {keepBlocks + time.Hour, false}} {
		again := open(t, func(o *Options) {
			o.Dir, o.Now = s.o.Dir, func() time.Time { return time.Now().Add(c.later) }
		})
		if err := again.Sweep(t.Context()); err != nil {
			t.Fatal(err)
		}
		_, _, waiting, err := again.Blocks(t.Context(), ref("d/f"))
		if c.want != (err == nil && len(waiting) == 1) {
			t.Errorf("after %s there are %d blocks: %v", c.later, len(waiting), err)
		}
	}
}
