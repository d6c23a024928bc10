package storage

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/gemello/gemello/persistence/disk"
)

const gib = 1 << 30

// values are those of a partition, in order.
func values(t *testing.T, l *Log, tp TopicPartition) []string {
	t.Helper()
	got, _ := readAll(t, l, tp, 0, false)
	out := make([]string, len(got))
	for i, s := range got {
		out[i] = s.value[:min(len(s.value), 8)]
	}
	return out
}

// isAtRest reports whether the database is healthy, and has no work under way that could still fail.
func isAtRest(l *Log) (atRest bool) {
	_ = l.engine.view(func(db *pebble.DB) error {
		m := db.Metrics()
		atRest = m.Flush.NumInProgress+m.Compact.NumInProgress == 0 && !l.engine.readOnly && !l.engine.fs.isCut.Load()
		return nil
	})
	return atRest && l.Trouble() == nil
}

// TestTheDiskMayBeFullAsOftenAsItLikes ends the room at another place each time: in
// the write-ahead log, in a flush, in the table of contents, in an opening.
func TestTheDiskMayBeFullAsOftenAsItLikes(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	q := disk.NewQuota(vfs.NewMem(), gib)
	l := open(t, newClock().options(q))
	defer l.Close()
	mustCreate(t, l, "a", 1)
	tp := at("a", 0)
	var want []string
	refused := 0
	big := strings.Repeat("x", 100<<10) // goes to a file of its own in a flush
	for round := range 30 {
		q.SetFree(int64(round) * 7 << 10)
		for i := range 4 {
			v := fmt.Sprintf("%03d-%03d", round, i)
			r := appendOne(l, tp, data{values: []string{v + big}, id: int64(round + 1), seq: int32(i)}, "")
			for n := 0; r.Err != nil; n++ { // the sender tries again until it is told
				if !errors.Is(r.Err, kerr.KafkaStorageError) {
					t.Fatalf("%s: %v", v, r.Err)
				}
				refused++
				if n == 1 {
					q.SetFree(gib)
				}
				r = appendOne(l, tp, data{values: []string{v + big}, id: int64(round + 1), seq: int32(i)}, "")
			}
			want = append(want, v+"x")
		}
		// A flush that may fail, in whatever way.
		q.SetFree(int64(round) * 3 << 10)
		_ = l.engine.view(func(db *pebble.DB) error { _, err := db.AsyncFlush(); return err })
	}
	q.SetFree(gib)
	// The last flush may have failed although the log has not noticed yet, so Trouble alone proves nothing.
	eventually(t, func() bool { return isAtRest(l) })
	if got := values(t, l, tp); !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
	if refused == 0 {
		t.Error("nothing was refused: nothing was tested")
	}
}

func TestALogIsOpenedOnAFullDisk(t *testing.T) {
	q := disk.NewQuota(vfs.NewMem(), gib)
	c := newClock()
	l := open(t, c.options(q))
	mustCreate(t, l, "a", 1)
	tp := at("a", 0)
	if r := appendOne(l, tp, data{values: []string{"before"}}, ""); r.Err != nil {
		t.Fatal(r)
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	for _, free := range []int64{0, 100, 5000, 20000} {
		q.SetFree(free)
		l = open(t, c.options(q))
		if got := values(t, l, tp); got[0] != "before" {
			t.Errorf("%d bytes free: %v", free, got)
		}
		q.SetFree(gib)
		eventually(t, func() bool { return appendOne(l, tp, data{values: []string{"after"}}, "").Err == nil })
		if err := l.Close(); err != nil {
			t.Errorf("%d bytes free: close: %v", free, err)
		}
	}
}

func TestRefusalsSayWhatTheDiskLacks(t *testing.T) {
	q := disk.NewQuota(vfs.NewMem(), gib)
	o := newClock().options(q)
	o.ReserveBytes = 64 << 20
	l := open(t, o)
	defer l.Close()
	mustCreate(t, l, "a", 1)
	q.SetFree(12 << 20)
	var refusal error
	eventually(t, func() bool {
		refusal = appendOne(l, at("a", 0), data{values: []string{"v"}}, "").Err
		return refusal != nil
	})
	for _, err := range []error{refusal, l.Trouble()} {
		if err == nil || !errors.Is(err, disk.ErrFull) {
			t.Fatalf("got %v", err)
		}
		for _, part := range []string{"/log", " MiB free", "64 MiB needed"} {
			if !strings.Contains(err.Error(), part) {
				t.Errorf("%q does not say %q", err, part)
			}
		}
	}
	if !errors.Is(refusal, kerr.KafkaStorageError) {
		t.Errorf("%v has no code", refusal)
	}
}

// A disk without inodes has bytes free.
func TestADiskWithoutRoomForFiles(t *testing.T) {
	q := disk.NewQuota(vfs.NewMem(), gib)
	l := open(t, newClock().options(q))
	defer l.Close()
	mustCreate(t, l, "a", 1)
	tp := at("a", 0)
	q.SetFiles(0)
	for range 3 {
		_ = appendOne(l, tp, data{values: []string{"v"}}, "")
		_ = l.engine.view(func(db *pebble.DB) error { _, err := db.AsyncFlush(); return err })
	}
	q.SetFiles(1 << 20)
	eventually(t, func() bool { return appendOne(l, tp, data{values: []string{"v"}}, "").Err == nil })
}

// An opening that can't write its table of contents can't be given up either: it
// must neither be left behind nor begun again and again while the disk is full.
func TestAnOpeningWaitsForRoomForItsTableOfContents(t *testing.T) {
	o, _ := killed(t, 20)
	var full atomic.Bool
	var refused atomic.Int32
	full.Store(true)
	o.FS = inject(o.FS, func(op errorfs.Op) error {
		if full.Load() && op.Kind == errorfs.OpFileWrite && strings.Contains(op.Path, "MANIFEST") {
			refused.Add(1)
			return syscall.ENOSPC
		}
		return nil
	})
	l := open(t, o)
	defer l.Close()
	if got := values(t, l, at("a", 0)); len(got) != 10 {
		t.Errorf("%d records can be read meanwhile", len(got))
	}
	eventually(t, func() bool { return refused.Load() > 3*maxLeft })
	if r := appendOne(l, at("a", 0), data{values: []string{"refused"}}, ""); !errors.Is(r.Err, disk.ErrFull) {
		t.Errorf("append: %+v", r)
	}
	full.Store(false)
	eventually(t, func() bool { return appendOne(l, at("a", 0), data{values: []string{"after"}}, "").Err == nil })
}

// Who stops a node on a full disk does not wait for room.
func TestALogIsClosedOnAFullDisk(t *testing.T) {
	o, _ := killed(t, 20)
	var refused atomic.Int32
	o.FS = inject(o.FS, func(op errorfs.Op) error {
		if op.Kind == errorfs.OpFileWrite && strings.Contains(op.Path, "MANIFEST") {
			refused.Add(1)
			return syscall.ENOSPC
		}
		return nil
	})
	l := open(t, o)
	eventually(t, func() bool { return refused.Load() > 1 })
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		_ = l.Close() // that it could not be tidied up is no news
	}()
	select {
	case <-closed:
	case <-time.After(30 * time.Second):
		t.Error("it waits for room")
	}
}

// Pebble tries what it can't do for as long as the database is open.
func TestALogThatIsCutOffSaysSoOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var said bytes.Buffer
		l := engineLogger{log: slog.New(slog.NewTextHandler(&said, nil)), fs: newGuardedFS(vfs.NewMem(), make(chan struct{}, 1))}
		began := time.Now()
		for range 100 {
			l.Fatalf("MANIFEST-000001: %v", syscall.ENOSPC)
		}
		if n := strings.Count(said.String(), "\n"); n != 1 {
			t.Errorf("%d lines", n)
		}
		if took := time.Since(began); took < 99*fullDiskPause {
			t.Errorf("100 attempts within %v", took)
		}
	})
}

// What waits for an opening asks for the reason as soon as it hears of trouble.
func TestAnOpeningThatWaitsForRoomSaysSoAtOnce(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	synctest.Test(t, func(t *testing.T) {
		var openings sync.WaitGroup
		defer openings.Wait()
		for range 50000 {
			g := newGuardedFS(vfs.NewMem(), make(chan struct{}, 1))
			openings.Go(func() { g.hold("") })
			<-g.troubled
			if err := g.err(); !disk.IsFull(err) {
				t.Error(err)
				return
			}
		}
	})
}
