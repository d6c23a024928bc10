package store

import (
	"errors"
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/gemello/gemello/persistence/disk"
)

// openWithin opens a store and fails the test when that does not come to an end.
func openWithin(t *testing.T, o Options) (*Store, error) {
	t.Helper()
	type result struct {
		s   *Store
		err error
	}
	done := make(chan result, 1)
	go func() {
		s, err := Open(o)
		done <- result{s, err}
	}()
	select {
	case r := <-done:
		return r.s, r.err
	case <-time.After(30 * time.Second):
		t.Fatal("opening a store on a full disk does not end")
		return nil, nil
	}
}

// TestAStoreIsOpenedOnADiskThatFillsMeanwhile lets the room end at every place of an
// opening: it is refused or done, and nothing is lost.
func TestAStoreIsOpenedOnADiskThatFillsMeanwhile(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	q := disk.NewQuota(vfs.NewMem(), 1<<30)
	o := Options{Dir: "core", FS: q, ReserveBytes: -1}
	s, err := Open(o)
	if err != nil {
		t.Fatal(err)
	}
	if err := flushOne(s, "a", 1); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	refused := 0
	for free := int64(0); free < 5000; free += 97 {
		q.SetFree(free)
		s, err := openWithin(t, o)
		if err != nil {
			refused++
			if !errors.Is(err, ErrDiskFull) {
				t.Fatalf("%d bytes free: %v", free, err)
			}
			q.SetFree(1 << 30)
			if s, err = openWithin(t, o); err != nil {
				t.Fatalf("%d bytes free, then room: %v", free, err)
			}
		}
		if got := contents(t, s); !maps.Equal(got, state{"a": "a"}) {
			t.Fatalf("%d bytes free: %v", free, got)
		}
		if err := s.Close(); err != nil {
			t.Fatalf("%d bytes free: %v", free, err)
		}
	}
	if refused == 0 {
		t.Error("no opening was refused: nothing was tested")
	}
}

func TestAFullDiskIsSaidWithItsFigures(t *testing.T) {
	q := disk.NewQuota(vfs.NewMem(), 512<<10)
	_, err := Open(Options{Dir: "core", FS: q})
	want := disk.FullError{Dir: "core", Free: 512 << 10, Need: minFreeToOpen}
	var got *disk.FullError
	if !errors.As(err, &got) || got.Dir != want.Dir || got.Free != want.Free || got.Need != want.Need {
		t.Fatalf("open: %v", err)
	}
	q.SetFree(10 << 20)
	s, err := Open(Options{Dir: "core", FS: q})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if err := flushOne(s, "a", 1); !errors.As(err, &got) || got.Need < defaultReserve {
		t.Errorf("flush: %v", err)
	}
}

// TestStoresGoOnAfterManyFullDisks fills the disk again and again while a store is
// flushed, compacted and used as scratch space; whoever owns it opens it anew when
// told to.
func TestStoresGoOnAfterManyFullDisks(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	q := disk.NewQuota(vfs.NewMem(), 1<<30)
	o := Options{Dir: "core", FS: q, ReserveBytes: -1, MemTableSize: 64 << 10}
	want, offset := state{}, int64(0)
	var s *Store
	for round := range 40 {
		// More room each time, so that it ends at another place.
		q.SetFree(int64(round) * 700)
		for i := range 12 {
			if i == 8 {
				q.SetFree(1 << 30)
			}
			if s == nil {
				var err error
				if s, err = openWithin(t, o); err != nil {
					if i >= 8 || !errors.Is(err, ErrDiskFull) {
						t.Fatalf("round %d: %v", round, err)
					}
					s = nil
					continue
				}
			}
			if a, _ := s.Applied(); a.Offset == offset+1 { // a flush of unknown outcome was done
				offset++
				want[fmt.Sprint("k", offset%17)] = fmt.Sprint("k", offset%17)
			}
			c, err := s.Scratch()
			if err == nil {
				err = c.Set([]byte("x"), make([]byte, 40<<10))
			}
			if err == nil || !errors.Is(err, ErrFailed) {
				err = flushOne(s, fmt.Sprint("k", (offset+1)%17), offset+1)
			}
			switch {
			case err == nil:
				offset++
				want[fmt.Sprint("k", offset%17)] = fmt.Sprint("k", offset%17)
			case errors.Is(err, ErrFailed):
				if err := s.Close(); err != nil {
					t.Fatalf("round %d: close: %v", round, err)
				}
				s = nil
			case i >= 8:
				t.Fatalf("round %d: with room: %v", round, err)
			}
		}
		if s != nil {
			if got := contents(t, s); !maps.Equal(got, want) {
				t.Fatalf("round %d: %v, want %v", round, got, want)
			}
		}
	}
	if s != nil {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}
}
