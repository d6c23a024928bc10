package disk

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func create(t *testing.T, fs vfs.FS, name string) vfs.File {
	t.Helper()
	f, err := fs.Create(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	return f
}

func TestQuotaTakesWhatThereIsRoomFor(t *testing.T) {
	q := NewQuota(vfs.NewMem(), 10)
	f := create(t, q, "a")
	if n, err := f.Write(make([]byte, 12)); n != 10 || !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("wrote %d: %v", n, err)
	}
	if u, _ := q.GetDiskUsage("/"); u.AvailBytes != 0 {
		t.Errorf("%d bytes free", u.AvailBytes)
	}
	if err := q.Link("a", "b"); err != nil {
		t.Fatal(err)
	}
	if err := q.Remove("a"); err != nil || q.Free() != 0 {
		t.Errorf("%d bytes free while another name holds them: %v", q.Free(), err)
	}
	if err := q.Remove("b"); err != nil || q.Free() != 10 {
		t.Errorf("%d bytes free after all was removed: %v", q.Free(), err)
	}
}

func TestWhatWasPreallocatedCanBeWrittenOnAFullDisk(t *testing.T) {
	q := NewQuota(vfs.NewMem(), 100)
	f := create(t, q, "a")
	if err := f.Preallocate(0, 60); err != nil {
		t.Fatal(err)
	}
	if err := f.Preallocate(60, 60); !IsFull(err) || q.Free() != 40 {
		t.Errorf("%d bytes free: %v", q.Free(), err)
	}
	q.SetFree(0)
	if n, err := f.Write(make([]byte, 61)); n != 60 || !IsFull(err) {
		t.Errorf("wrote %d: %v", n, err)
	}
}

func TestQuotaOfFiles(t *testing.T) {
	q := NewQuota(vfs.NewMem(), 100)
	q.SetFiles(1)
	create(t, q, "a")
	if _, err := q.Create("b", vfs.WriteCategoryUnspecified); !IsFull(err) {
		t.Error(err)
	}
	if err := q.Remove("a"); err != nil {
		t.Fatal(err)
	}
	create(t, q, "b")
}

func TestSteeredDisk(t *testing.T) {
	dir := t.TempDir()
	steer := filepath.Join(dir, "free")
	q := Steered(steer)
	f := create(t, q, filepath.Join(dir, "a"))
	if _, err := f.Write([]byte("a")); err != nil {
		t.Fatal(err)
	}
	set := func(s string) {
		t.Helper()
		if err := os.WriteFile(steer+".new", []byte(s), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(steer+".new", steer); err != nil {
			t.Fatal(err)
		}
	}
	set("2")
	wait(t, func() bool { return q.Free() == 2 })
	if n, err := f.Write([]byte("abc")); n != 2 || !IsFull(err) {
		t.Errorf("wrote %d: %v", n, err)
	}
	if err := os.Remove(steer); err != nil {
		t.Fatal(err)
	}
	wait(t, func() bool { return q.Free() > 1<<40 })
}

func TestAFileAheadIsAppendedToOnAFullDisk(t *testing.T) {
	q := NewQuota(vfs.NewMem(), 1<<20)
	f := Ahead(create(t, q, "a"))
	for range 10 {
		q.SetFree(1 << 20)
		if _, err := f.Write(make([]byte, 5<<10)); err != nil {
			t.Fatal(err)
		}
		q.SetFree(0)
		for range 3 {
			if _, err := f.Write(make([]byte, 5<<10)); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func TestAFullDiskIsToldFromOneWithoutInodes(t *testing.T) {
	for _, c := range []struct {
		free int64
		want string
	}{
		{12 << 20, "12 MiB free, 64 MiB needed for new records"},
		{-1, "nothing free"},
		{80 << 20, "accepts no more files although 80 MiB are free"},
	} {
		if got := (&FullError{Dir: "/d", Free: c.free, Need: 64 << 20, For: "new records"}).Error(); !strings.Contains(got, c.want) {
			t.Errorf("%q does not say %q", got, c.want)
		}
	}
}
