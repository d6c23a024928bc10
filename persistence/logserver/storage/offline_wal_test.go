package storage

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// rewrite replaces the contents of a file.
func rewrite(t *testing.T, fs vfs.FS, path string, change func([]byte) []byte) {
	t.Helper()
	f, err := fs.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	b, err := io.ReadAll(f)
	if err != nil {
		t.Fatal(err)
	}
	f.Close()
	w, err := fs.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write(change(b)); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
}

func TestADamagedWriteAheadLogIsCutOffBeforeTheDamage(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	for name, damage := range map[string]func([]byte) []byte{
		"8 bytes": func(b []byte) []byte {
			for i := range 8 {
				b[len(b)/2+i] ^= 0xff
			}
			return b
		},
		"cut to two thirds": func(b []byte) []byte { return b[:len(b)*2/3] },
	} {
		t.Run(name, func(t *testing.T) { checkCut(t, damage) })
	}
}

func checkCut(t *testing.T, damage func([]byte) []byte) {
	const records = 200
	o, path := killed(t, records)
	rewrite(t, o.FS, path, damage)
	if l, err := Open(ctx, o); err == nil {
		l.Close()
		t.Fatal("the log is opened as if nothing was lost")
	} else if !strings.Contains(err.Error(), "gemello log repair --drop-damaged --data /log") {
		t.Errorf("%v does not say what to do", err)
	}
	off := Offline{Dir: o.Dir, FS: o.FS}
	r, err := off.Verify(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Kind == DamagedWAL }) {
		t.Errorf("verify does not name it: %v", r.Findings)
	}
	for _, how := range []Repairs{{}, {DryRun: true, DropDamaged: true}} {
		out, err := off.Repair(ctx, how)
		if err != nil {
			t.Fatal(err)
		}
		if got := out.Left; !how.DropDamaged && len(got) == 0 {
			t.Error("a repair that may drop nothing leaves nothing")
		}
		if l, err := Open(ctx, o); err == nil {
			l.Close()
			t.Fatalf("%+v changed the log", how)
		}
	}
	out, err := off.Repair(ctx, Repairs{DropDamaged: true, Now: 1})
	if err != nil || len(out.Left) > 0 {
		t.Fatalf("%+v: %v", out, err)
	}
	lost := int64(0)
	for _, f := range out.Lost {
		t.Log(f)
		if f.Topic == "a" {
			lost += f.Next - f.First
		}
	}
	if r, err = off.Verify(ctx); err != nil || !r.Sound() {
		t.Errorf("after the repair: %v, %v", r.Findings, err)
	}
	l := open(t, o)
	defer l.Close()
	kept := int64(0)
	for p := range int32(2) {
		all, _ := readAll(t, l, at("a", p), 0, true)
		if last := all[len(all)-1]; last.offset != records/2-1 || !last.control {
			t.Errorf("a reader comes to %+v and waits there: the log ends at %d", last, records/2)
		}
		got := values(t, l, at("a", p))
		got = got[:len(got)-1]
		for i, v := range got {
			if want := fmt.Sprintf("%04dxxxx", 2*i+int(p)); v != want {
				t.Fatalf("partition %d has %q at %d, want %q", p, v, i, want)
			}
		}
		kept += int64(len(got))
		// Offsets that were given out are not used again.
		if r := appendOne(l, at("a", p), data{values: []string{"after"}}, ""); r.Err != nil || r.Base != records/2 {
			t.Errorf("the next record: %+v", r)
		}
	}
	if kept < records/4 || kept+lost != records {
		t.Errorf("%d records kept and %d lost of %d", kept, lost, records)
	}
}

func FuzzLookThroughADamagedWriteAheadLog(f *testing.F) {
	f.Add([]byte("no record"))
	f.Add(make([]byte, recordBlock+1))
	f.Fuzz(func(t *testing.T, raw []byte) {
		fs := vfs.NewMem()
		w, err := fs.Create("1.log", vfs.WriteCategoryUnspecified)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := w.Write(raw); err != nil {
			t.Fatal(err)
		}
		l := &lostWAL{next: map[uint32]int64{}}
		if err := l.look(fs, "1.log", 1, 0); err != nil {
			t.Error(err)
		}
	})
}
