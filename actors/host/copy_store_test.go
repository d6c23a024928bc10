package host

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/persistence/store"
)

// copyAfterOneRecord returns a copy at the checkpoint after a log's only record, and a function that deletes the record.
func copyAfterOneRecord(t *testing.T, core Core) (w *warm, deleteRecord func()) {
	log, names := newTestLog(t, nil, eventlog.HubTopics("h", 1, eventlog.HubTopicOptions{})...), eventlog.NamesOf("h")
	at := &recovery.Checkpoint{Core: "core", Offset: 1, RewindOffset: 1}
	log.append(&eventlog.Record{Topic: names.Events, Key: []byte("a")},
		&eventlog.Record{Topic: names.Checkpoints, Key: []byte(at.Core), Value: recovery.AppendCheckpoint(nil, at)})
	g := NewGroup(GroupOptions{Log: log.Log, Topics: names, Clock: log.Now, Dir: t.TempDir(), Partitions: 1, Logger: slog.New(slog.DiscardHandler)})
	t.Cleanup(g.Close)

	w = &warm{term: &term{Host: New(g, Options{Name: at.Core, Kind: KindDevices, Source: names.Events}), core: core}, at: at}
	var err error
	if w.store, err = w.openStore(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { w.close(&err) })

	return w, func() {
		if err := log.DeleteRecords(t.Context(), names.Events, 0, 1); err != nil {
			t.Fatal(err)
		}
	}
}

func TestACopyIsNotPromotedIfItsStoreIsOlderThanTheLog(t *testing.T) {
	w, deleteRecord := copyAfterOneRecord(t, nil) // the promotion must not use the core
	b := w.store.NewBatch()
	defer b.Reset()
	if err := w.store.Flush(b, store.Applied{}); err != nil {
		t.Fatal(err)
	}

	deleteRecord()
	if err := w.promote(t.Context()); !errors.Is(err, errPlans) {
		t.Errorf("got %v, want a recovery without the copy", err)
	}
}

// The owner may have skipped the deleted record, which the copy had fetched before.
func TestACopyOfDevicesIsNeitherSavedNorPromotedAcrossDeletedInput(t *testing.T) {
	w, deleteRecord := copyAfterOneRecord(t, oneUnsavedRecord{})
	if err := w.checkInputKept(t.Context(), w.at); err != nil {
		t.Fatalf("with all input: %v", err)
	}

	deleteRecord()
	if err := w.saveAbove(t.Context(), 0); !errors.Is(err, errPlans) {
		t.Errorf("a save: got %v, want a new copy", err)
	}
	if err := w.promote(t.Context()); !errors.Is(err, errPlans) {
		t.Errorf("a promotion: got %v, want a recovery without the copy", err)
	}
}

// oneUnsavedRecord is a core that has applied the record at offset 0.
type oneUnsavedRecord struct{ Core }

func (oneUnsavedRecord) Unsaved() int64  { return 1 }
func (oneUnsavedRecord) Position() int64 { return 1 }
func (oneUnsavedRecord) Close()          {}
