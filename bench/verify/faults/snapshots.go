package faults

import (
	"context"
	"strings"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
)

// Snapshot is a fault that gemello verify --aged must detect: snapshots lack some records, although
// their checksums are valid.
const Snapshot Fault = "snapshot"

// staleSnapshots commits checkpoints which claim that each snapshot includes all input so far.
type staleSnapshots struct{ host.Producer }

func (s staleSnapshots) CommitParts(ctx context.Context, next func() []eventlog.Row) error {
	return s.Producer.CommitParts(ctx, func() []eventlog.Row {
		part := next()
		for i, r := range part {
			if !strings.HasSuffix(r.Topic, "."+eventlog.TopicCheckpoints) {
				continue
			}
			c, err := recovery.DecodeCheckpoint(r.Value)
			if err != nil {
				continue
			}
			for j := range c.Pipelines {
				if p := &c.Pipelines[j]; p.Snapshot.Pieces > 0 && !p.Lane.Behind {
					p.Snapshot.Offset = c.Offset
				}
			}
			part[i].Value = recovery.AppendCheckpoint(nil, c)
		}
		return part
	})
}
