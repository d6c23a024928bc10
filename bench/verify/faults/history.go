package faults

import (
	"context"
	"strings"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
)

// The faults that gemello verify --history must detect.
const (
	HistoryLose   Fault = "history-lose"   // each copy to the history's files leaves out a row
	HistoryRepeat Fault = "history-repeat" // each copy to the history's files has a row twice
	Latest        Fault = "latest"         // checkpoints claim that all latest values are saved
)

// allSaved writes checkpoints that name no unsaved messages. A node that rebuilds its local state
// therefore does not replay those messages, and loses their latest values.
type allSaved struct{ host.Producer }

func (a allSaved) CommitParts(ctx context.Context, next func() []eventlog.Row) error {
	return a.Producer.CommitParts(ctx, func() []eventlog.Row {
		part := next()
		for i, r := range part {
			if !strings.HasSuffix(r.Topic, "."+eventlog.TopicCheckpoints) {
				continue
			}
			if c, err := recovery.DecodeCheckpoint(r.Value); err == nil {
				c.RewindOffset = c.Offset
				part[i].Value = recovery.AppendCheckpoint(nil, c)
			}
		}
		return part
	})
}
