package store

import (
	"errors"
	"fmt"
	"io/fs"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/files/lease"
)

const leaseID = "1f812371-a41d-49e6-b123-f4b542e851c5"

func setLease(t *testing.T, s *Store, blob string, l lease.Lease) {
	t.Helper()
	if _, err := s.ChangeLease(t.Context(), ref(blob), func(*Properties) (lease.Lease, error) { return l, nil }); err != nil {
		t.Error(err)
	}
}

func TestTheBytesOfALeaseFile(t *testing.T) {
	s := open(t, nil)
	put(t, s, "dev1/x", "abc")
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	setLease(t, s, "dev1/x", lease.Lease{ID: leaseID, Duration: 30, Expires: at.Add(30 * time.Second), Breaks: at})
	_, err := s.ChangeContainerLease(t.Context(), "uploads", func(l lease.Lease) (lease.Lease, error) { return l.Acquire(leaseID, lease.Infinite, at) })
	if err := errors.Join(err, s.Sweep(t.Context())); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		".gemello/leases/uploads/dev1/x": `{"format":1,"id":"` + leaseID + `","duration":30,"expires":"2026-01-02T03:04:35Z","breaks":"2026-01-02T03:04:05Z"}`,
		".gemello/leases/uploads.json":   `{"format":1,"id":"` + leaseID + `","duration":-1}`,
	} {
		if got, err := s.root.ReadFile(name); err != nil || string(got) != want+"\n" {
			t.Errorf("%s contains %q (error %v), want %q", name, got, err, want)
		}
	}
}

// A crash in the middle of a write leaves new content beside the old properties.
func TestALeaseSurvivesAnInterruptedWrite(t *testing.T) {
	s := open(t, nil)
	put(t, s, "a", "old")
	setLease(t, s, "a", lease.Lease{ID: leaseID, Duration: lease.Infinite})
	if err := s.place(write(t, s, "a", "newer"), "uploads/a"); err != nil {
		t.Fatal(err)
	}
	if p, err := s.Stat(t.Context(), ref("a")); err != nil || p.Size != 5 || p.Lease.ID != leaseID {
		t.Errorf("the properties are %+v (error %v)", p, err)
	}
}

func TestALeaseEndsWithItsBlob(t *testing.T) {
	s := open(t, nil)
	for _, blob := range []string{"d/deleted", "d/replaced", "d/swept"} {
		put(t, s, blob, "x")
		setLease(t, s, blob, lease.Lease{ID: leaseID, Duration: lease.Infinite})
	}
	tracked := s.Used()
	if err := s.Count(t.Context()); err != nil || s.Used() != tracked || tracked != 12*unit {
		t.Errorf("%d bytes are tracked and %d are counted (error %v), want 12 units", tracked, s.Used(), err)
	}
	if err := errors.Join(s.Delete(t.Context(), ref("d/deleted"), nil), s.root.Remove("uploads/d/replaced"), s.root.Remove("uploads/d/swept")); err != nil {
		t.Fatal(err)
	}
	put(t, s, "d/replaced", "x")
	if err := s.Sweep(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := s.root.Lstat(leasesDir + "uploads/d"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("lease files remain (error %v)", err)
	}
}

// Releasing the last lease in a folder removes the folder that other clients are about to use.
func TestLeasesInOneFolderDoNotDisturbEachOther(t *testing.T) {
	s := open(t, nil)
	var all sync.WaitGroup
	for i := range 2 {
		blob := fmt.Sprint("group/", i)
		put(t, s, blob, "x")
		all.Go(func() {
			for range 20 {
				setLease(t, s, blob, lease.Lease{ID: leaseID, Duration: lease.Infinite})
				setLease(t, s, blob, lease.Lease{})
			}
		})
	}
	all.Wait()
}
