package main

import (
	"context"
	"strings"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/bench/verify/historysim"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/persistence/eventlog"
)

// The faults that gemello verify --history must detect.
const (
	faultHistoryLose   fault = "history-lose"   // each copy to the history's files leaves out a row
	faultHistoryRepeat fault = "history-repeat" // each copy to the history's files has a row twice
	faultLatest        fault = "latest"         // checkpoints claim that all latest values are saved
)

// adaptHistory shortens the periods of the history for gemello verify --history, and plants its fault.
func (t *trial) adaptHistory(o *recorder.Options) {
	if t.historySteps == "" {
		return
	}
	o.Interval, o.Hour, o.Day = historysim.Interval, historysim.Hour, historysim.Day
	if o.Shared {
		o.Grace = historysim.Grace
	}
	o.Step = historysim.Steps(t.historySteps)
	o.Fault = map[fault]recorder.Fault{faultHistoryLose: recorder.LoseRecord, faultHistoryRepeat: recorder.RepeatRecords}[fault(t.fault)]
}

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
			if c, err := eventlog.DecodeCheckpoint(r.Value); err == nil {
				c.RewindOffset = c.Offset
				part[i].Value = eventlog.AppendCheckpoint(nil, c)
			}
		}
		return part
	})
}
