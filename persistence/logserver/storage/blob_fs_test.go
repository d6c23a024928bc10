package storage

import (
	"errors"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/twmb/franz-go/pkg/kerr"
)

// logWithBlobFile returns an open log with one blob file, which Pebble has not read yet. Most of the file belongs to
// partition 0 of the topic a, and its end to partition 1.
func logWithBlobFile(t *testing.T) (Options, *Log) {
	t.Helper()
	o := newClock().lean(vfs.NewMem())
	l := open(t, o)
	mustCreate(t, l, "a", 2)
	putValues(t, l, 0, 20, 2*separateBytes)
	putValues(t, l, 1, 2, 2*separateBytes)
	must(t, l.engine.view((*pebble.DB).Flush))
	return o, l
}

// makeGarbage deletes the batches of partition 0, so that Pebble begins to rewrite the blob file.
func makeGarbage(t *testing.T, l *Log) {
	t.Helper()
	must(t, l.cutTo(l.directory.Load().partition(at("a", 0)).uid, 20))
	must(t, l.engine.view(func(db *pebble.DB) error { return db.Compact(ctx, []byte{0}, []byte{0xff}, false) }))
}

func awaitRewrite(t *testing.T, l *Log) {
	t.Helper()
	eventually(t, func() bool { return l.engine.db.Metrics().Compact.BlobFileRewriteCount > 0 })
}

// mustBeDamaged checks that a reader of the end of the blob file gets an error, and that the log goes on.
func mustBeDamaged(t *testing.T, l *Log) {
	t.Helper()
	f := l.Read(Read{TopicPartition: at("a", 1), Offset: 1, MaxBytes: 1 << 20}, nil)
	if !errors.Is(f.Err, kerr.CorruptMessage) || l.Damage() == nil {
		t.Errorf("the reader gets %v, and the log's damage is %v", f.Err, l.Damage())
	}
	putValues(t, l, 1, 1, 10)
}

func TestABlobFileThatCannotBeOpenedIsAProblemOfARunningLog(t *testing.T) {
	for name, change := range map[string]func([]byte) []byte{
		"missing":      nil,
		"empty":        func([]byte) []byte { return nil },
		"wrong footer": func(b []byte) []byte { b[len(b)-1] ^= 1; return b },
	} {
		t.Run(name, func(t *testing.T) {
			o, l := logWithBlobFile(t)
			defer l.Close()

			if path := newestFile(t, o, ".blob"); change == nil {
				must(t, o.FS.Remove(path))
			} else {
				rewrite(t, o.FS, path, change)
			}
			mustBeDamaged(t, l)
		})
	}
}

func TestTheRewriteOfADamagedBlobFileIsAProblemOfARunningLog(t *testing.T) {
	o, l := logWithBlobFile(t)
	defer l.Close()
	rewrite(t, o.FS, newestFile(t, o, ".blob"), func(b []byte) []byte {
		b[strings.LastIndex(string(b), "xxxx")] ^= 1
		return b
	})

	makeGarbage(t, l)
	eventually(t, func() bool { return l.Damage() != nil })
	mustBeDamaged(t, l)
}

func TestALogThatLacksABlobFileDoesNotStartButCanBeDumped(t *testing.T) {
	o, l := logWithBlobFile(t)
	mustCreate(t, l, "b", 1)
	put(t, l, at("b", 0), keyed{}, "", kv{key: "k", value: "saved"})
	must(t, l.Close())

	must(t, o.FS.Remove(newestFile(t, o, ".blob")))
	mustRefuse(t, o)

	var out strings.Builder
	err := Offline{Dir: o.Dir, FS: o.FS}.Dump(ctx, &out, DumpFilter{Topic: "b", Partition: -1, Records: true})
	if err != nil || !strings.Contains(out.String(), "saved") {
		t.Errorf("the dump is %q: %v", &out, err)
	}
}
