package backup

import (
	"context"
	"errors"
	"testing"

	"github.com/gemello/gemello/persistence/logtest"
)

func TestARestoreDoesNotBeginIfItCannotCheckTheSources(t *testing.T) {
	log, _ := logtest.Start(t, logtest.Options{Remote: true})
	plan := &RestorePlan{positions: map[string]*position{"p": {TopicIDs: map[string]string{"source": "01"}}}}
	if err := plan.CheckSources(t.Context(), log); err != nil {
		t.Fatalf("a missing source is no obstacle, but got %v", err)
	}

	plan.positions["p"].TopicIDs["other"] = "02" // the client remembers its answer about the first topic
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if err := plan.CheckSources(ended, log); !errors.Is(err, context.Canceled) {
		t.Errorf("without an answer of the log, got %v", err)
	}
}
