package storage

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

func TestACheckpointAmongWritesHasAllAcknowledgedRecords(t *testing.T) {
	c := newClock()
	l := open(t, c.onDisk(t.TempDir()))
	defer l.Close()
	mustCreate(t, l, "a", 1)

	var acknowledged atomic.Int64
	var stop atomic.Bool
	var writer sync.WaitGroup
	writer.Go(func() {
		for i := 0; i < 20_000 && !stop.Load(); i++ {
			if r := appendOne(l, at("a", 0), data{values: []string{fmt.Sprint(i, " ", strings.Repeat("x", 2000))}}, ""); r.Err != nil {
				t.Error(r.Err)
				return
			}
			acknowledged.Add(1)
		}
	})
	defer writer.Wait()
	defer stop.Store(true)

	for range 5 {
		want := acknowledged.Load()
		dir, remove, err := l.Checkpoint()
		if err != nil {
			t.Fatal(err)
		}

		copied := open(t, c.onDisk(dir))
		records, _ := readAll(t, copied, at("a", 0), 0, true)
		if int64(len(records)) < want {
			t.Errorf("the checkpoint has %d records, but %d were acknowledged", len(records), want)
		}
		for i, r := range records {
			if !strings.HasPrefix(r.value, fmt.Sprint(i, " ")) {
				t.Fatalf("record %d is %.10q", i, r.value)
			}
		}

		mustVerify(t, copied)
		must(t, copied.Close())
		must(t, remove())
	}
}

func TestACheckpointAfterAnInterruptedOpeningHasItsRecords(t *testing.T) {
	o := newClock().lean(vfs.NewMem())
	l := open(t, o)
	mustCreate(t, l, "a", 1)
	must(t, l.Close())
	must(t, open(t, o).Close())

	// The opening has flushed what it had replayed, and has crashed before it created a write-ahead log.
	for _, path := range slices.Concat(filesNamed(t, o, ".log"), filesNamed(t, o, optionsPrefix), filesNamed(t, o, walNotePrefix)) {
		must(t, o.FS.Remove(path))
	}
	l = open(t, o)
	defer l.Close()

	dir, _, err := l.Checkpoint()
	must(t, err)
	if r, err := (Offline{Dir: dir, FS: o.FS}).Verify(ctx); err != nil || !r.Sound() || r.Topics != 1 {
		t.Errorf("the checkpoint has %+v: %v", r, err)
	}
}

func TestAFailedCheckpointLeavesTheLogAlone(t *testing.T) {
	mem := vfs.NewMem()
	var left atomic.Int64 // operations in the checkpoint until one fails
	l := open(t, newClock().options(inject(mem, func(op errorfs.Op) error {
		if strings.Contains(op.Path, checkpointDir) && op.Kind != errorfs.OpRemoveAll && left.Add(-1) == 0 {
			return syscall.ENOSPC
		}
		return nil
	})))
	defer l.Close()
	mustCreate(t, l, "a", 1)

	failures := 0
	for n := int64(1); left.Load() <= 0 && n < 200; n++ {
		left.Store(n)
		_, remove, err := l.Checkpoint()
		if err == nil {
			must(t, remove())
		} else {
			failures++
		}

		if _, err := mem.Stat(filepath.Join("/log", checkpointDir)); err == nil {
			t.Fatalf("operation %d has left a checkpoint behind", n)
		}
		if l.engine.fs.isCut.Load() {
			t.Fatalf("operation %d has cut the log off", n)
		}
		must(t, appendOne(l, at("a", 0), data{values: []string{"v"}}, "").Err)
	}

	if failures < 5 {
		t.Errorf("only %d checkpoints have failed", failures)
	}
}
