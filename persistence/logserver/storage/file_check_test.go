package storage

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

// mustRefuse checks that a start fails, names the way out, and keeps every table and blob file.
func mustRefuse(t *testing.T, o Options) {
	t.Helper()
	before := filesNamed(t, o, "")
	l, err := Open(ctx, o)
	if err == nil {
		l.Close()
		t.Fatal("the log opens as if nothing was lost")
	}
	if !strings.Contains(err.Error(), "gemello log verify") {
		t.Errorf("%v does not say what to do", err)
	}
	mustKeep(t, o, before)
}

func mustKeep(t *testing.T, o Options, paths []string) {
	t.Helper()
	for _, path := range paths {
		if _, err := o.FS.Stat(path); err != nil && holdsRecords(path) {
			t.Errorf("%s is gone: %v", path, err)
		}
	}
}

// newestFile returns the path of the last file whose name contains a text.
func newestFile(t *testing.T, o Options, part string) string {
	t.Helper()
	paths := slices.DeleteFunc(filesNamed(t, o, part), func(path string) bool { return strings.Contains(path, "marker") })
	return paths[len(paths)-1]
}

// recordEnds returns 0 and the offsets at which the records of a file end.
func recordEnds(t *testing.T, fs vfs.FS, path string, number uint64) []int {
	t.Helper()
	f, err := readRecordFile(fs, path, number)
	must(t, err)

	ends := []int{0}
	for at := 0; at < len(f.raw) && f.intact(at) != nil; at = f.skipPadding(at) {
		c := f.intact(at)
		at += len(c)
		if c.endsRecord() {
			ends = append(ends, at)
		}
	}
	return ends
}

// putValues appends values of a size to a partition of the topic a, and returns them.
func putValues(t *testing.T, l *Log, partition int32, n, size int) (written []string) {
	t.Helper()
	for i := range n {
		written = append(written, fmt.Sprint(i, strings.Repeat("x", size)))
		put(t, l, at("a", partition), keyed{}, "", kv{key: "k", value: written[i]})
	}
	return written
}

func TestAShortenedManifestLosesNoRecords(t *testing.T) {
	for _, openings := range []int{1, 2} {
		o := newClock().lean(vfs.NewMem())
		var written []string
		for i := range openings {
			l := open(t, o)
			if i == 0 {
				mustCreate(t, l, "a", 1)
			}
			for range 3 {
				written = append(written, putValues(t, l, 0, 2, 2*separateBytes)...)
				must(t, l.engine.view((*pebble.DB).Flush))
			}
			must(t, l.Close())
		}

		path := newestFile(t, o, "MANIFEST-")
		refused := 0
		for _, end := range recordEnds(t, o.FS, path, 0)[1:] {
			for _, size := range []int{end - 1, end} {
				t.Run(fmt.Sprint(openings, "/", size), func(t *testing.T) {
					o := copyOfLog(t, o.FS)
					rewrite(t, o.FS, path, func(b []byte) []byte { return b[:size] })
					must(t, removeWALNotes(o.FS, o.FS.PathDir(path), "")) // earlier releases have made none
					before := filesNamed(t, o, "")

					// If all write-ahead logs since the cut are still there, this is a crash, and nothing is lost.
					if out := verifyAndRepair(t, o, [][]string{written}); NeedsBackup(out.Left) {
						refused++
						mustRefuse(t, o)
						mustKeep(t, o, before)
					} else if len(out.Lost) > 0 {
						t.Errorf("the repair has given up %v", out.Lost)
					}
				})
			}
		}
		if refused == 0 {
			t.Error("no cut has needed a backup")
		}
	}
}

func TestAManifestThatHasLostARewriteKeepsTheNewBlobFile(t *testing.T) {
	o, l := logWithBlobFile(t)
	makeGarbage(t, l)
	awaitRewrite(t, l)
	must(t, l.Close())

	path := newestFile(t, o, "MANIFEST-")
	rewrite(t, o.FS, path, func(b []byte) []byte { return b[:len(b)-1] })
	mustRefuse(t, o)
}

// logWithThreeWALs returns the files of a log after a crash and after a clean stop, and the values in it.
func logWithThreeWALs(t *testing.T) (crashed, stopped vfs.FS, written []string) {
	t.Helper()
	mem := vfs.NewCrashableMem()
	o := newClock().lean(mem)
	l := open(t, o)
	mustCreate(t, l, "a", 1)
	must(t, l.Close())

	// The first memtables are small, and wait for a flush. The last file gets two values.
	l = open(t, o)
	eventually(t, func() bool { return len(filesNamed(t, o, ".log")) == 1 })
	for i := 0; i < 30 && len(filesNamed(t, o, ".log")) < 3; i++ {
		written = append(written, putValues(t, l, 0, 1, 200<<10)...)
	}
	written = append(written, putValues(t, l, 0, 1, 10)...)

	crashed = copyOfLog(t, mem).FS
	must(t, l.Close())
	return crashed, mem, written
}

func TestAMissingWriteAheadLogIsNoticed(t *testing.T) {
	crashed, stopped, written := logWithThreeWALs(t)
	for name, c := range map[string]struct {
		missing  []int
		wantKept int // records; -1: the log is beyond repair
	}{
		"oldest": {[]int{0}, -1},
		"middle": {[]int{1}, -1},
		"newest": {[]int{2}, len(written) - 2},
		"all":    {[]int{0, 1, 2}, 0},
	} {
		for end, fs := range map[string]vfs.FS{"crash": crashed, "stop": stopped} {
			t.Run(name+" after a "+end, func(t *testing.T) {
				o := copyOfLog(t, fs)
				paths := filesNamed(t, o, ".log")
				for _, i := range c.missing {
					must(t, o.FS.Remove(paths[i]))
				}
				mustRefuse(t, o)

				if c.wantKept < 0 {
					if out := verifyAndRepair(t, o, nil); !NeedsBackup(out.Left) {
						t.Errorf("the repair says %+v", out)
					}
					return
				}
				mustRollBack(t, o, written[:c.wantKept])
			})
		}
	}
}

func TestAWriteAheadLogThatWasShortenedAfterAStopIsNoticed(t *testing.T) {
	_, stopped, written := logWithThreeWALs(t)
	path := newestFile(t, newClock().lean(stopped), ".log")
	ends := recordEnds(t, stopped, path, fileNumber(stopped.PathBase(path)))

	for size, wantLost := range map[int]int{0: 2, ends[1] - 1: 2, ends[1]: 1, ends[len(ends)-1]: 0} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			o := copyOfLog(t, stopped)
			rewrite(t, o.FS, path, func(b []byte) []byte { return b[:size] })
			mustRefuse(t, o)
			mustRollBack(t, o, written[:len(written)-wantLost])
		})
	}
}

func TestALogThatHasLostItsOnlyWriteAheadLogIsNotTakenForANewOne(t *testing.T) {
	o := newClock().lean(vfs.NewMem())
	l := open(t, o)
	mustCreate(t, l, "a", 1)
	must(t, l.Close())

	path := newestFile(t, o, ".log")
	rewrite(t, o.FS, path, func([]byte) []byte { return nil })
	mustRefuse(t, o)

	must(t, errors.Join(o.FS.Remove(path), removeWALNotes(o.FS, o.FS.PathDir(path), "")))
	mustRefuse(t, o)
	if out := verifyAndRepair(t, o, nil); !NeedsBackup(out.Left) {
		t.Errorf("the repair says %+v", out)
	}
}

// mustRollBack checks that the tools name a damaged write-ahead log, and that a repair keeps some values.
func mustRollBack(t *testing.T, o Options, want []string) {
	t.Helper()
	off := Offline{Dir: o.Dir, FS: o.FS}
	out, err := off.Repair(ctx, Repairs{})
	if err != nil || len(out.Left) != 1 || out.Left[0].Kind != DamagedWAL {
		t.Fatalf("a repair that may drop nothing says %+v: %v", out, err)
	}
	mustRefuse(t, o)

	var dumped strings.Builder
	if err := off.Dump(ctx, &dumped, DumpFilter{Partition: -1}); err != nil || !strings.Contains(dumped.String(), `"damage"`) {
		t.Errorf("the dump does not say that it is incomplete: %q, %v", &dumped, err)
	}

	if out := verifyAndRepair(t, o, nil); len(out.Left) > 0 || out.Lost[0].Kind != DamagedWAL {
		t.Fatalf("the repair says %+v", out)
	}
	l := open(t, o)
	defer l.Close()

	var got []string
	records, _ := follow(t, l, at("a", 0), 0)
	for _, r := range records {
		got = append(got, r.value)
	}
	if !slices.Equal(got, want) {
		t.Errorf("the log has %d records, want the first %d", len(got), len(want))
	}
}

func TestTheFilesPassTheCheckAfterACrashAtAnyStep(t *testing.T) {
	mem := vfs.NewCrashableMem()
	var mu sync.Mutex
	crashes := map[string]vfs.FS{} // by their names and sizes
	o := newClock().lean(inject(mem, func(op errorfs.Op) error {
		if op.Kind.ReadOrWrite() != errorfs.OpIsWrite {
			return nil
		}
		mu.Lock()
		defer mu.Unlock()
		for _, percent := range []int{0, 50, 100} {
			clone := mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: percent, RNG: rand.New(rand.NewPCG(uint64(len(crashes)), 1))})
			crashes[clone.String()] = clone
		}
		return nil
	}))

	for i := range 3 {
		l := open(t, o)
		if i == 0 {
			mustCreate(t, l, "a", 1)
		}
		for range i {
			putValues(t, l, 0, 1, 2*separateBytes)
			must(t, l.engine.view((*pebble.DB).Flush))
		}
		must(t, l.Close())
	}

	for files, fs := range crashes {
		o, err := newClock().lean(fs).withDefaults()
		must(t, err)
		e, err := newEngine(o)
		must(t, err)
		err = errors.Join(e.checkFiles(), e.close())

		// This file system can keep the name of a marker and lose that of the synced MANIFEST, which Pebble refuses too.
		if lost, ok := errors.AsType[*os.PathError](err); ok && strings.Contains(lost.Path, "MANIFEST-") {
			continue
		}
		if err != nil {
			t.Fatalf("%v:\n%s", err, files)
		}
	}
}

func FuzzReadARecordOfTheManifest(f *testing.F) {
	f.Add([]byte("\x01\x01c\x02\x05\x03\x09"))
	f.Add(append([]byte{1}, bytes.Repeat([]byte{0xff}, 11)...))
	f.Fuzz(func(_ *testing.T, edit []byte) { new(manifest).apply(edit) })
}
