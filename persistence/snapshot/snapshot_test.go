package snapshot

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/persistence/store"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newTarget(t *testing.T, contents map[string]string) Target {
	s, err := store.Open(store.Options{Dir: t.TempDir()})
	must(t, err)
	t.Cleanup(func() { must(t, s.Close()) })
	var b store.Batch
	for key, value := range contents {
		b.Set([]byte(key), []byte(value))
	}
	if b.Len() > 0 {
		must(t, s.Flush(&b, store.Applied{Offset: 7}))
	}
	return Target{Store: s, Ranges: []Range{{[]byte("a"), []byte("b")}, {[]byte("c"), []byte("d")}}, Mark: []byte("a!")}
}

func contentsOf(t *testing.T, s *store.Store) map[string]string {
	all := map[string]string{}
	must(t, s.Scan(nil, nil, func(key, value []byte) error {
		all[string(key)] = string(value)
		return nil
	}))
	return all
}

// piecesOf changes the store after the view was opened, which the pieces must not show.
func piecesOf(t *testing.T, contents map[string]string) (pieces []eventlog.Record) {
	from := newTarget(t, contents)
	view, err := from.Store.NewView()
	must(t, err)
	defer view.Close()
	var b store.Batch
	b.DeleteRange([]byte("a"), []byte("z"))
	must(t, from.Store.Flush(&b, store.Applied{}))
	for w := NewWriter(0xab, view, from.Ranges); !w.Done(); {
		key, value, _, err := w.Next()
		must(t, err)
		pieces = append(pieces, eventlog.Record{Topic: "snapshots", Key: key, Value: value})
	}
	return pieces
}

func TestOnlyAWholeSnapshotIsLoaded(t *testing.T) {
	log, _ := logtest.Start(t, logtest.Options{})
	must(t, log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "snapshots", Partitions: 1}))
	term, err := log.NewTerm(t.Context(), "writer", eventlog.TermOptions{})
	must(t, err)
	defer term.Close()
	large := make([]byte, 2*pieceBytes)
	_, _ = rand.NewChaCha8([32]byte{}).Read(large)
	state := map[string]string{"b": "of another pipeline", "c": "", "cc": string(large)}
	for i := range 2 * batchKeys {
		state[fmt.Sprint("a", i)] = "v"
	}
	pieces := piecesOf(t, state)
	load := func(records []eventlog.Record, to Target) error {
		must(t, term.Commit(t.Context(), records))
		s := recovery.Snapshot{ID: 0xab, Pieces: int64(len(pieces)), First: records[0].Offset, End: records[len(records)-1].Offset + 1}
		return Load(t.Context(), Source{Log: log, Topic: "snapshots"}, s, to)
	}
	last := len(pieces) - 1
	flipped, swapped := slices.Clone(pieces), slices.Clone(pieces)
	flipped[last].Value = bytes.Clone(pieces[last].Value)
	flipped[last].Value[9] ^= 1
	swapped[1].Value = pieces[0].Value
	empty := newTarget(t, nil)
	for name, records := range map[string][]eventlog.Record{"no end": pieces[:last], "no beginning": pieces[1:], "a flipped bit": flipped, "a piece twice": swapped} {
		if err := load(records, empty); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: got %v", name, err)
		}
	}
	mark, _ := empty.Store.Get(empty.Mark)
	if _, applied := empty.Store.Applied(); applied || !bytes.Equal(mark, Key(0xab, 0)) {
		t.Errorf("a half-loaded store has the mark %q, and applied is %v", mark, applied)
	}

	to := newTarget(t, map[string]string{"aa": "outdated", "b": "stays"})
	must(t, load(slices.Insert(slices.Clone(pieces), 1, eventlog.Record{Topic: "snapshots", Key: Key(1, 1), Value: []byte("x")}), to))
	state["b"], state["a!"] = "stays", string(Key(0xab, int64(len(pieces))))
	if applied, _ := to.Store.Applied(); applied.Offset != 7 || !maps.Equal(contentsOf(t, to.Store), state) {
		t.Errorf("the store at offset %d does not have the snapshot's state", applied.Offset)
	}
	must(t, load(flipped, to)) // the store has the snapshot, so nothing is read
}

func TestTheBytesOfAPiece(t *testing.T) {
	piece := piecesOf(t, map[string]string{"a1": "x"})[0]
	if got, want := string(piece.Key)+" "+hex.EncodeToString(piece.Value), "00000000000000ab/0 0105100261310178bef06163"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func FuzzPiece(f *testing.F) {
	f.Add([]byte("\x02a1\x01x\x01"))
	f.Add(encodePiece(Key(1, 0), []byte("\x01a\x00")))
	f.Fuzz(func(t *testing.T, b []byte) {
		if content, err := decodePiece(Key(1, 0), b); err == nil && len(content) > pieceBytes {
			t.Fatalf("a piece has %d bytes", len(content))
		}
		l := loader{target: Target{Ranges: []Range{{[]byte("a"), []byte("b")}}}}
		if err := l.addContent(b); err == nil && int(l.batch.Bytes())+len(l.pending) > len(b) {
			t.Fatalf("%d bytes have become %d", len(b), l.batch.Bytes())
		}
	})
}
