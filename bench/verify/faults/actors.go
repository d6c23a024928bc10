package faults

import (
	"context"
	"strings"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/actor"
)

// ActorState is the fault that gemello verify --actors must detect: the state of actors is only in memory.
const ActorState Fault = "actor-state"

// stateless commits the end of each actor's key instead of its state.
type stateless struct{ host.Producer }

func (s stateless) CommitParts(ctx context.Context, next func() []eventlog.Row) error {
	return s.Producer.CommitParts(ctx, func() []eventlog.Row {
		part := next()
		for i, r := range part {
			if strings.Contains(r.Topic, eventlog.ActorStatePrefix("")) && string(r.Key) != actor.ProgressKey {
				part[i].Value = nil
			}
		}
		return part
	})
}
