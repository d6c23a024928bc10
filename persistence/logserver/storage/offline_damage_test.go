package storage

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/gemello/gemello/internal/dev/soak"
)

const layeredPartitions = 3

// layeredLog returns a closed log with records in a table, in blob files and in a write-ahead log,
// and the values of each partition of its topic.
func layeredLog(t *testing.T) (*vfs.MemFS, [][]string) {
	t.Helper()
	mem := vfs.NewCrashableMem()
	l := open(t, newClock().lean(mem))
	mustCreate(t, l, "a", layeredPartitions)

	written := make([][]string, layeredPartitions)
	for layer := range 3 {
		if layer > 0 {
			must(t, l.engine.view((*pebble.DB).Flush))
		}
		for i := range 90 {
			p, size := i%layeredPartitions, 200
			if i%10 == 0 {
				size = 2 * separateBytes
			}
			value := fmt.Sprint(layer, i, strings.Repeat("x", size))
			put(t, l, at("a", int32(p)), keyed{}, "", kv{key: "k", value: value})
			written[p] = append(written[p], value)
		}
	}
	must(t, l.Close())
	return mem, written
}

func copyOfLog(t *testing.T, from vfs.FS) Options {
	t.Helper()
	o := newClock().lean(vfs.NewMem())
	_, err := vfs.Clone(from, o.FS, o.Dir, o.Dir)
	must(t, err)
	return o
}

// filesNamed returns the paths of the database's files whose names contain a text.
func filesNamed(t *testing.T, o Options, part string) (paths []string) {
	t.Helper()
	names, err := o.FS.List(o.FS.PathJoin(o.Dir, contentsDir))
	must(t, err)
	slices.Sort(names)
	for _, name := range names {
		if strings.Contains(name, part) {
			paths = append(paths, o.FS.PathJoin(o.Dir, contentsDir, name))
		}
	}
	if len(paths) == 0 {
		t.Fatalf("no file is named like %s: %v", part, names)
	}
	return paths
}

// verifyAndRepair follows the manual. The log must then be called beyond repair, or open with all records
// but those that the repair has called lost.
func verifyAndRepair(t *testing.T, o Options, written [][]string) Repaired {
	t.Helper()
	ctx, cancel := context.WithTimeout(ctx, time.Minute) // ends a loop
	defer cancel()
	off := Offline{Dir: o.Dir, FS: o.FS}

	found, err := off.Verify(ctx)
	must(t, err)
	out, err := off.Repair(ctx, Repairs{DropDamaged: true, Now: o.Now().UnixMilli()})
	must(t, err)
	if NeedsBackup(found.Findings) != NeedsBackup(out.Left) || found.Sound() != (len(out.Lost)+len(out.Left) == 0) {
		t.Fatalf("verify has found %v, but the repair says %+v", found.Findings, out)
	}
	if NeedsBackup(out.Left) {
		return out
	}
	if len(out.Left) > 0 {
		t.Fatalf("the repair has left %v", out.Left)
	}

	l := open(t, o)
	defer l.Close()
	mustVerify(t, l)
	unnamed := 0
	for p, values := range written {
		tp := at("a", int32(p))
		records, _ := follow(t, l, tp, 0)
		kept := map[int64]string{}
		for _, r := range records {
			kept[r.offset] = r.value
		}

		for i, want := range values {
			offset := int64(i)
			got, isKept := kept[offset]
			isNamed := slices.ContainsFunc(out.Lost, func(f Finding) bool { return f.TopicPartition == tp && f.First <= offset && offset < f.Next })
			if isKept && (got != want || isNamed) {
				t.Errorf("%v has %.10q at %d, want %.10q; lost: %v", tp, got, offset, want, out.Lost)
			}
			if !isKept && !isNamed {
				unnamed++
			}
		}
	}

	// Only the damaged commit of a write-ahead log knows its own offsets.
	rolledBack := slices.ContainsFunc(out.Lost, func(f Finding) bool { return f.Kind == DamagedWAL })
	if unnamed > 1 || (unnamed == 1 && !rolledBack) {
		t.Errorf("%d records are lost without a word; lost: %v", unnamed, out.Lost)
	}
	return out
}

func TestVerifyAndRepairEndAndTellTheLossAfterOneWrongBit(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	seeds := uint64(12)
	if soak.On() {
		seeds = 40
	}

	sound, written := layeredLog(t)
	for _, kind := range []string{".sst", ".blob", ".log", "MANIFEST-0", "OPTIONS"} {
		for seed := range seeds {
			t.Run(fmt.Sprint(kind, "/", seed), func(t *testing.T) {
				random := rand.New(rand.NewPCG(seed, 1))
				o := copyOfLog(t, sound)
				paths := slices.DeleteFunc(filesNamed(t, o, kind), func(path string) bool { return strings.Contains(path, "marker") })
				rewrite(t, o.FS, paths[random.IntN(len(paths))], func(b []byte) []byte {
					if used := len(strings.TrimRight(string(b), "\x00")); used > 0 {
						at := random.IntN(used)
						if seed%4 == 0 { // where a file has its index and footer, or its last record
							at = used - 1 - random.IntN(min(used, 100))
						}
						b[at] ^= 1 << random.IntN(8)
					}
					return b
				})

				out := verifyAndRepair(t, o, written)
				if canRepair := kind == ".log" || kind == "OPTIONS"; canRepair && len(out.Left) > 0 {
					t.Errorf("the repair has left %v", out.Left)
				}
			})
		}
	}
}

func TestALogThatLacksAFileIsNotEmptied(t *testing.T) {
	sound, written := layeredLog(t)
	for _, kind := range []string{"marker.manifest", "marker.format", "MANIFEST-0", ".sst", ".blob"} {
		t.Run(kind, func(t *testing.T) {
			o := copyOfLog(t, sound)
			must(t, o.FS.Remove(filesNamed(t, o, kind)[0]))
			before := filesNamed(t, o, "")

			if out := verifyAndRepair(t, o, written); !NeedsBackup(out.Left) {
				t.Errorf("the repair says %+v", out)
			}
			for _, path := range before {
				hasRecords := strings.HasSuffix(path, ".sst") || strings.HasSuffix(path, ".blob")
				if _, err := o.FS.Stat(path); err != nil && hasRecords {
					t.Errorf("%s is gone: %v", path, err)
				}
			}
		})
	}
}

func TestVerifyEndsAtKeysOfNoKnownType(t *testing.T) {
	o := sampleLog(t)
	for _, key := range [][]byte{{0x80}, {0xff, 1}} {
		tamper(t, o, func(db *pebble.DB) error { return db.Set(key, nil, pebble.Sync) })
	}
	r, err := Offline{Dir: o.Dir, FS: o.FS}.Verify(ctx)
	if err != nil || len(r.Findings) != 2 {
		t.Errorf("found %v: %v", r.Findings, err)
	}
}

func TestRepairEndsOnAFullDisk(t *testing.T) {
	o := sampleLog(t)
	full := inject(o.FS, func(op errorfs.Op) error {
		if op.Kind == errorfs.OpFileWrite {
			return syscall.ENOSPC
		}
		return nil
	})
	_, err := Offline{Dir: o.Dir, FS: full}.Repair(ctx, Repairs{})
	if err == nil || !strings.Contains(err.Error(), "free some space") {
		t.Errorf("the repair says %v", err)
	}
}

func TestATornEndIsNoDamage(t *testing.T) {
	mem, _ := layeredLog(t)
	f, err := readRecordFile(mem, filesNamed(t, newClock().lean(mem), "MANIFEST-0")[0], 0)
	must(t, err)
	if sound, damaged := f.damage(); sound != len(f.raw) || damaged {
		t.Fatalf("%d of %d bytes are sound; damaged: %t", sound, len(f.raw), damaged)
	}

	for size := range len(f.raw) {
		cut := slices.Clone(f.raw[:size])
		if _, damaged := (recordFile{raw: cut}).damage(); damaged {
			t.Errorf("a file that ends after %d bytes is called damaged", size)
		}
		zeroed := append(cut, make([]byte, len(f.raw)-size)...)
		if _, damaged := (recordFile{raw: zeroed}).damage(); damaged {
			t.Errorf("a file with zeros after %d bytes is called damaged", size)
		}
	}
}

func FuzzFindDamageInARecordFile(f *testing.F) {
	f.Add([]byte("\x00\x00\x00\x00\x01\x00\x01x"), uint64(0))
	f.Add([]byte("\x00\x00\x00\x00\x01\x00\x09\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00x"), uint64(1))
	f.Fuzz(func(t *testing.T, raw []byte, number uint64) {
		file := recordFile{raw: slices.Clone(raw), number: number}
		if sound, _ := file.damage(); sound > len(raw) || !slices.Equal(file.raw, raw) {
			t.Errorf("%d of %d bytes are sound, or the bytes have changed", sound, len(raw))
		}
	})
}
