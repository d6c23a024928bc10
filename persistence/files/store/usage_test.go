package store

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

func openWithQuota(t *testing.T, folder, total int64) *Store {
	t.Helper()
	return open(t, func(o *Options) { o.MaxFolder, o.MaxTotal, o.Folders = folder, total, "uploads" })
}

// tryPut and tryBlock return the error of a write that may be refused.
func tryPut(t *testing.T, s *Store, blob string, size int, p Properties) error {
	part, err := s.Write(t.Context(), ref(blob), strings.NewReader(strings.Repeat("x", size)), int64(size))
	if err != nil {
		return err
	}
	defer part.Discard()
	_, err = s.Put(t.Context(), ref(blob), part, p, nil)
	return err
}

func tryBlock(t *testing.T, s *Store, blob string, n, size int) error {
	part, err := s.Write(t.Context(), ref(blob), strings.NewReader(strings.Repeat("x", size)), int64(size))
	if err != nil {
		return err
	}
	defer part.Discard()
	return s.PutBlock(t.Context(), ref(blob), id(n), part)
}

// checkUsage compares the running sums with a fresh count of the disk.
func checkUsage(t *testing.T, s *Store, when string) {
	t.Helper()
	kept := s.usage.stored
	if err := s.Count(t.Context()); err != nil {
		t.Fatal(err)
	}
	if u := s.usage; kept.total != u.stored.total || !maps.Equal(kept.folders, u.stored.folders) || u.reserved.total != 0 || u.coming != 0 {
		t.Fatalf("%s: kept %v, the disk has %v; %d reserved, %d coming", when, kept, u.stored, u.reserved.total, u.coming)
	}
}

func TestABlockListHasToFitTheQuotas(t *testing.T) {
	const block = 16 * unit
	for name, s := range map[string]*Store{"device": openWithQuota(t, 40*unit, 0), "total": openWithQuota(t, 0, 40*unit)} {
		putBlock(t, s, "d1/f", 1, strings.Repeat("x", block))
		if _, err := s.Commit(t.Context(), ref("d1/f"), list(Latest, 1, 1, 1), Properties{}, nil); !errors.Is(err, ErrQuota) {
			t.Errorf("%s: a block named three times: %v", name, err)
		}
		// Blocks and file together would not fit, but the file replaces the blocks.
		commit(t, s, "d1/f", list(Latest, 1, 1))
		commit(t, s, "d1/f", list(Committed, 1))
		if _, err := s.Commit(t.Context(), ref("d1/f"), list(Committed, 1, 1, 1), Properties{}, nil); !errors.Is(err, ErrQuota) {
			t.Errorf("%s: a committed block named three times: %v", name, err)
		}
		checkUsage(t, s, name)
	}
}

func TestEmptyFilesFoldersBlocksAndPropertiesCount(t *testing.T) {
	large := Properties{Metadata: map[string]string{"a": strings.Repeat("x", unit)}}
	for _, c := range []struct {
		name string
		fit  int
		add  func(s *Store, n int) error
	}{
		{"files", 7, func(s *Store, n int) error { return tryPut(t, s, fmt.Sprint("d1/", n), 0, Properties{}) }},
		{"folders", 2, func(s *Store, n int) error { return tryPut(t, s, fmt.Sprint("d1/", n, "/a/f"), 0, Properties{}) }},
		{"properties", 4, func(s *Store, n int) error { return tryPut(t, s, fmt.Sprint("d1/", n), 0, large) }},
		{"blocks", 14, func(s *Store, n int) error { return tryBlock(t, s, "d1/f", n, 0) }},
	} {
		s := openWithQuota(t, 16*unit, 0)
		for n := range c.fit {
			if err := c.add(s, n); err != nil {
				t.Fatalf("%s: number %d: %v", c.name, n, err)
			}
		}
		if err := c.add(s, c.fit); !errors.Is(err, ErrQuota) {
			t.Errorf("%s: one more than fits: %v", c.name, err)
		}
		checkUsage(t, s, c.name)
	}
}

func TestPropertiesCannotGrowPastTheQuota(t *testing.T) {
	s := openWithQuota(t, 4*unit, 0)
	put(t, s, "d1/f", "")
	for size, want := range map[int]error{10: nil, unit: ErrQuota} {
		_, err := s.Change(t.Context(), ref("d1/f"), func(p *Properties) error {
			p.Metadata = map[string]string{"a": strings.Repeat("x", size)}
			return nil
		})
		if !errors.Is(err, want) {
			t.Errorf("%d bytes of metadata: %v, want %v", size, err, want)
		}
	}
}

func TestUsageIsWhatTheDiskHoldsAfterAnyChange(t *testing.T) {
	const quota = 30 * unit
	s := openWithQuota(t, quota, 0)
	r := rand.New(rand.NewPCG(1, 2))
	names := []string{"d1/a", "d1/a/b", "d1/c/d/e", "d1/c/f", "d:2/a", "top"}
	for step := range 120 {
		name, size := names[r.IntN(len(names))], r.IntN(3)*r.IntN(3*unit)
		var err error
		switch r.IntN(6) {
		case 0:
			err = tryPut(t, s, name, size, Properties{})
		case 1, 2:
			err = tryBlock(t, s, name, r.IntN(2), size)
		case 3:
			_, err = s.Commit(t.Context(), ref(name), slices.Repeat(list(Latest, r.IntN(2)), r.IntN(9)), Properties{}, nil)
		case 4:
			err = s.Delete(t.Context(), ref(name), nil)
		case 5:
			err = s.Forget(t.Context(), ref(name))
		}
		if err != nil && !slices.ContainsFunc([]error{ErrQuota, ErrFolder, ErrBlockMissing, ErrNotFound}, func(e error) bool { return errors.Is(err, e) }) {
			t.Fatal(err)
		}
		checkUsage(t, s, fmt.Sprint("step ", step))
		if used := s.usage.stored.folders["d1"]; used > quota {
			t.Fatalf("step %d: d1 has %d bytes", step, used)
		}
	}
}

func TestABlockReplacedByManyAtOnceIsSubtractedOnce(t *testing.T) {
	s := openWithQuota(t, 0, 0)
	put(t, s, "d1/other", strings.Repeat("x", 100*unit))
	putBlock(t, s, "d1/f", 1, strings.Repeat("x", 10*unit))
	var wg sync.WaitGroup
	for range 8 {
		part := write(t, s, "d1/f", "")
		wg.Go(func() {
			if err := s.PutBlock(t.Context(), ref("d1/f"), id(1), part); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	checkUsage(t, s, "afterwards")
}

func TestWaitingBlocksAreBounded(t *testing.T) {
	s := open(t, nil)
	s.maxWaiting = 3
	for _, n := range []int{1, 2, 3, 3} {
		putBlock(t, s, "f", n, "x")
	}
	if err := tryBlock(t, s, "f", 4, 1); !errors.Is(err, ErrTooManyBlocks) {
		t.Errorf("the fourth block: %v", err)
	}
	other := open(t, func(o *Options) { o.Dir = s.o.Dir })
	commit(t, other, "f", list(Latest, 1))
	if err := tryBlock(t, s, "f", 4, 1); err != nil {
		t.Errorf("after another process has committed them: %v", err)
	}
}

func TestNewBlobsHaveABoundedDepth(t *testing.T) {
	s := open(t, nil)
	deep := strings.Repeat("a/", maxFolders+1) + "f"
	if err := tryPut(t, s, deep, 0, Properties{}); !errors.Is(err, ErrName) {
		t.Errorf("in one piece: %v", err)
	}
	if _, err := s.Commit(t.Context(), ref(deep), nil, Properties{}, nil); !errors.Is(err, ErrName) {
		t.Errorf("by an empty list: %v", err)
	}
	byHand(t, s, deep)
	if got := read(t, s, deep); got != "" {
		t.Errorf("a blob that is already there has %q", got)
	}
}

// byHand makes an empty file in the container without the store.
func byHand(t *testing.T, s *Store, name string) {
	t.Helper()
	name = filepath.Join(s.o.Dir, "uploads", filepath.FromSlash(name))
	if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
}

func TestOnlyAListOfUploadedBlocksOutlivesItsClient(t *testing.T) {
	for _, c := range []struct {
		blocks []int
		want   error
	}{{[]int{1, 1}, context.Canceled}, {[]int{1}, nil}} {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		s := open(t, nil)
		putBlock(t, s, "f", 1, "x")
		s.o.Free = func() (int64, bool) { cancel(); return 0, false } // asked just before the copy
		if _, err := s.Commit(ctx, ref("f"), list(Latest, c.blocks...), Properties{}, nil); !errors.Is(err, c.want) {
			t.Errorf("blocks %v: %v, want %v", c.blocks, err, c.want)
		}
		checkUsage(t, s, "afterwards")
	}
}
