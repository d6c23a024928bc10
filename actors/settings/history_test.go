package settings

import (
	"context"
	"testing"
)

func TestTheHistoryEditionIncludesWhatAnotherNodeHasJustConfirmed(t *testing.T) {
	log := newLog(t)
	writer := node(t, log)
	// This node does not follow the topic, so its copy is always behind.
	behind, err := Open(within(t), log.Log, log.topic)
	if err != nil {
		t.Fatal(err)
	}
	put(t, writer, HistoryEdited, "1")
	if got, err := behind.HistoryEdition(within(t)); got != "1" || err != nil {
		t.Errorf("the edition is %q, %v; want 1", got, err)
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if got, _ := behind.HistoryEdition(ended); got != "1" {
		t.Errorf("without the log, the edition is %q; want the last known value", got)
	}
}
