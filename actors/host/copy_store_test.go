package host

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/persistence/store"
)

func TestACopyIsNotPromotedIfItsStoreIsOlderThanTheLog(t *testing.T) {
	log, names := newTestLog(t, nil, eventlog.HubTopics("h", 1, eventlog.HubTopicOptions{})...), eventlog.NamesOf("h")
	at := &recovery.Checkpoint{Core: "core", Offset: 1, RewindOffset: 1}
	log.append(&eventlog.Record{Topic: names.Events, Key: []byte("a")},
		&eventlog.Record{Topic: names.Checkpoints, Key: []byte(at.Core), Value: recovery.AppendCheckpoint(nil, at)})
	g := NewGroup(GroupOptions{Log: log.Log, Topics: names, Clock: log.Now, Dir: t.TempDir(), Partitions: 1, Logger: slog.New(slog.DiscardHandler)})
	defer g.Close()
	// The copy has no core, because the promotion must not use the core.
	w := &warm{term: &term{Host: New(g, Options{Name: at.Core, Kind: KindDevices, Source: names.Events})}, at: at}
	var err error
	if w.store, err = w.openStore(); err != nil {
		t.Fatal(err)
	}
	defer w.close(&err)
	b := w.store.NewBatch()
	defer b.Reset()
	if err := errors.Join(w.store.Flush(b, store.Applied{}), log.DeleteRecords(t.Context(), names.Events, 0, 1)); err != nil {
		t.Fatal(err)
	}
	if err := w.promote(t.Context()); !errors.Is(err, errPlans) {
		t.Errorf("got %v, want a recovery without the copy", err)
	}
}
