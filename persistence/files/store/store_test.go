package store

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/disk"
)

// open returns a store with the container "uploads".
func open(t *testing.T, change func(*Options)) *Store {
	t.Helper()
	o := Options{Dir: t.TempDir()}
	if change != nil {
		change(&o)
	}
	s, err := Open(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	if err := s.Create("uploads"); err != nil && !errors.Is(err, ErrContainerExists) {
		t.Fatal(err)
	}
	return s
}

func ref(blob string) Ref { return Ref{"uploads", blob} }

func id(n int) string { return base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "%06d", n)) }

func write(t *testing.T, s *Store, blob, content string) *Part {
	t.Helper()
	p, err := s.Write(t.Context(), ref(blob), strings.NewReader(content), int64(len(content)))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func put(t *testing.T, s *Store, blob, content string) Properties {
	t.Helper()
	p, err := s.Put(t.Context(), ref(blob), write(t, s, blob, content), Properties{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func putBlock(t *testing.T, s *Store, blob string, n int, content string) {
	t.Helper()
	if err := s.PutBlock(t.Context(), ref(blob), id(n), write(t, s, blob, content)); err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, s *Store, blob string) string {
	t.Helper()
	f, _, err := s.Open(t.Context(), ref(blob))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	b, err := io.ReadAll(f)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func TestABlobLiesAsAFile(t *testing.T) {
	s := open(t, nil)
	p := put(t, s, "dev1/x/y.jpg", "picture")
	b, err := os.ReadFile(filepath.Join(s.o.Dir, "uploads", "dev1", "x", "y.jpg"))
	if string(b) != "picture" || err != nil {
		t.Errorf("the file has %q: %v", b, err)
	}
	got, err := s.Stat(t.Context(), ref("dev1/x/y.jpg"))
	if err != nil || got.ETag != p.ETag || got.Size != 7 {
		t.Errorf("properties %+v: %v", got, err)
	}
	if err := s.Delete(t.Context(), ref("dev1/x/y.jpg"), nil); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Stat(t.Context(), ref("dev1/x/y.jpg")); !errors.Is(err, ErrNotFound) {
		t.Errorf("after deletion: %v", err)
	}
	if _, err := os.Stat(filepath.Join(s.o.Dir, "uploads", "dev1")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("an empty folder stayed: %v", err)
	}
	if s.Used() != 0 {
		t.Errorf("%d bytes are counted", s.Used())
	}
}

func TestAFilePutThereByHandIsABlob(t *testing.T) {
	s := open(t, nil)
	put(t, s, "a.txt", "old")
	if err := os.WriteFile(filepath.Join(s.o.Dir, "uploads", "a.txt"), []byte("by hand"), 0o600); err != nil {
		t.Fatal(err)
	}
	p, err := s.Stat(t.Context(), ref("a.txt"))
	if err != nil || p.Size != 7 || read(t, s, "a.txt") != "by hand" {
		t.Errorf("%+v: %v", p, err)
	}
}

func TestConditionsAreCheckedWithTheChange(t *testing.T) {
	s := open(t, nil)
	first := put(t, s, "owner", "")
	taken := errors.New("taken")
	won := make(chan error, 8)
	for range cap(won) { // all want to replace the first
		go func() {
			_, err := s.Change(context.Background(), ref("owner"), func(p *Properties) error {
				if p.ETag != first.ETag {
					return taken
				}
				p.Metadata = map[string]string{"ownerid": "me"}
				return nil
			})
			won <- err
		}()
	}
	winners := 0
	for range cap(won) {
		switch err := <-won; {
		case err == nil:
			winners++
		case !errors.Is(err, taken):
			t.Error(err)
		}
	}
	if winners != 1 {
		t.Errorf("%d won", winners)
	}
}

func TestANameIsAFileOrAFolder(t *testing.T) {
	s := open(t, nil)
	put(t, s, "a", "x")
	_, err := s.Put(t.Context(), ref("a/b"), write(t, s, "a/b", "x"), Properties{}, nil)
	if !errors.Is(err, ErrFolder) {
		t.Errorf("below a file: %v", err)
	}
	put(t, s, "c/d", "x")
	_, err = s.Put(t.Context(), ref("c"), write(t, s, "c", "x"), Properties{}, nil)
	if !errors.Is(err, ErrFolder) {
		t.Errorf("in place of a folder: %v", err)
	}
	if _, err := s.Stat(t.Context(), ref("a/b")); !errors.Is(err, ErrNotFound) {
		t.Errorf("read below a file: %v", err)
	}
}

func TestBoundsAreKept(t *testing.T) {
	const k = unit
	free := int64(1000 * k)
	s := open(t, func(o *Options) {
		o.MaxFile, o.MaxTotal, o.MaxFolder, o.Folders = 100*k, 257*k, 154*k, "uploads"
		o.KeepFree, o.Free = 500*k, func() (int64, bool) { return free, true }
	})
	// A blob's properties take one unit more, and a folder two.
	try := func(blob string, n int) error {
		p, err := s.Write(t.Context(), ref(blob), strings.NewReader(strings.Repeat("x", n*k)), int64(n*k))
		if err == nil {
			defer p.Discard()
			_, err = s.Put(t.Context(), ref(blob), p, Properties{}, nil)
		}
		return err
	}
	for _, c := range []struct {
		blob string
		n    int
		want error
	}{
		{"d1/a", 101, ErrTooLarge}, {"d1/a", 100, nil}, {"d1/b", 60, ErrQuota}, {"d1/b", 50, nil},
		{"d2/a", 100, nil}, {"d3/a", 1, ErrQuota},
	} {
		if err := try(c.blob, c.n); !errors.Is(err, c.want) {
			t.Errorf("%d units for %s: %v, want %v", c.n, c.blob, err, c.want)
		}
	}
	if err := s.Delete(t.Context(), ref("d2/a"), nil); err != nil {
		t.Fatal(err)
	}
	free = 510 * k
	if err := try("d2/a", 11); !errors.Is(err, disk.ErrFull) {
		t.Errorf("no room: %v", err)
	}
	if err := try("d2/a", 10); err != nil {
		t.Error(err)
	}
	used := s.Used()
	if err := s.Count(t.Context()); err != nil || s.Used() != used || used != 167*k {
		t.Errorf("counted %d, then %d: %v", used, s.Used(), err)
	}
}

// TestACrashLeavesTheOldBlobOrTheNew stops between any two steps of a replacement.
func TestACrashLeavesTheOldBlobOrTheNew(t *testing.T) {
	for _, c := range []struct{ contentMoved, want string }{{"", "old"}, {"moved", "new one"}} {
		s := open(t, nil)
		if _, err := s.Put(t.Context(), ref("a"), write(t, s, "a", "old"), Properties{Headers: Headers{ContentType: "text/old"}}, nil); err != nil {
			t.Fatal(err)
		}
		part := write(t, s, "a", "new one")
		info, err := s.root.Stat(part.name)
		if err != nil {
			t.Fatal(err)
		}
		r := &record{Container: "uploads", Blob: "a", Stamp: info.ModTime().UnixNano(), Properties: Properties{Size: 7, Headers: Headers{ContentType: "text/new"}}}
		if _, err := s.writeRecord(r, nil); err != nil {
			t.Fatal(err)
		}
		if c.contentMoved != "" {
			if err := s.root.Rename(part.name, "uploads/a"); err != nil {
				t.Fatal(err)
			}
		}
		again := open(t, func(o *Options) {
			o.Dir = s.o.Dir
			o.Now = func() time.Time { return time.Now().Add(2 * keepParts) }
		})
		if err := again.Sweep(t.Context()); err != nil {
			t.Fatal(err)
		}
		p, err := again.Stat(t.Context(), ref("a"))
		if got := read(t, again, "a"); err != nil || got != c.want || p.ContentType != "text/"+c.want[:3] {
			t.Errorf("%q of type %q: %v", got, p.ContentType, err)
		}
		if left, _ := fs.ReadDir(again.root.FS(), ".gemello/parts"); len(left) > 0 {
			t.Errorf("%d parts are left", len(left))
		}
	}
}

func TestAContentOfUnknownSizeIsBounded(t *testing.T) {
	s := open(t, func(o *Options) { o.MaxFile = 2 * chunk })
	for size, want := range map[int]error{0: nil, 10: nil, chunk: nil, 2*chunk + 1: ErrTooLarge} {
		p, err := s.WriteAll(t.Context(), ref("a"), strings.NewReader(strings.Repeat("x", size)))
		if !errors.Is(err, want) || err == nil && (p.Size != int64(size) || s.Used() != cost(p.Size)) {
			t.Errorf("%d bytes: %v, %d are counted", size, err, s.Used())
		}
		if err == nil {
			p.Discard()
		}
	}
	if s.Used() != 0 {
		t.Errorf("%d bytes are counted", s.Used())
	}
}
