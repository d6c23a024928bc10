package faults

import (
	"context"
	"strings"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Repair is a fault that gemello verify --aged must detect: pipelines leave out late readings, but do not
// mark them for a repair.
const Repair Fault = "repair"

// unmarked commits a tombstone instead of each mark.
type unmarked struct{ host.Producer }

func (u unmarked) CommitParts(ctx context.Context, next func() []eventlog.Row) error {
	return u.Producer.CommitParts(ctx, func() []eventlog.Row {
		part := next()
		for i, r := range part {
			if strings.HasSuffix(r.Topic, eventlog.HubTopic("", "repairs")) {
				part[i].Value = nil
			}
		}
		return part
	})
}
