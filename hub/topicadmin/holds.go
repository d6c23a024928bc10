package topicadmin

import (
	"context"
	"slices"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/internal/outage"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

const holdsEvery = 10 * time.Second

// HoldWatch reports the transactions that hold back a topic of the hub in the node's health.
type HoldWatch struct {
	Log *eventlog.Log
	// Used returns the topics that the hub reads or writes. Other topics are not the hub's concern.
	Used func() []string
}

// Run keeps asking the log until ctx ends, because health checks must not wait for the log.
func (w HoldWatch) Run(ctx context.Context) {
	for pause.Tick(ctx, holdsEvery) {
		round, cancel := context.WithTimeout(ctx, holdsEvery)
		_, _ = outage.Await(round, w.look) // the component "log" reports an outage
		cancel()
	}
}

func (w HoldWatch) look(ctx context.Context) (none struct{}, _ error) {
	return none, w.Log.LookForHolds(ctx, w.Used())
}

// Components returns one component for all holds, or none.
func (w HoldWatch) Components() []api.Component {
	holds := w.Log.Holds()
	if len(holds) > 0 {
		used := w.Used()
		holds = slices.DeleteFunc(holds, func(h eventlog.Hold) bool { return !slices.Contains(used, h.Topic) })
	}
	if len(holds) == 0 {
		return nil
	}

	slices.SortStableFunc(holds, func(a, b eventlog.Hold) int { return a.Since.Compare(b.Since) })
	var texts []string
	for _, h := range holds {
		texts = append(texts, h.String())
	}
	return []api.Component{{
		Name: "topic reading", State: api.Degraded, Since: holds[0].Since,
		Cause: "an open transaction holds back a topic", Detail: shortList(texts),
		Impact: "queries, pipelines, sinks, alarm rules and Kafka clients do not get the later records of the partition",
		Next:   eventlog.HoldRemedy,
	}}
}
