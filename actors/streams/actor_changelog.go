package streams

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/actor"
	"github.com/gemello/gemello/windows"
)

const (
	// followActorsEvery is how often a standby copy reads the topics of its actors, at most.
	followActorsEvery = 500 * time.Millisecond
	// actorQuestionTimeout bounds a question for which a running core waits.
	actorQuestionTimeout = 10 * time.Second
)

func (rn *Runner) actorOptions(p int32) pipelines.ActorOptions {
	return pipelines.ActorOptions{
		TopicPrefix: eventlog.ActorStatePrefix(rn.Hub), Now: rn.Group.Now, ListeningSince: rn.ListeningSince,
		Deleted: func(id string, offset int64) (bool, error) {
			ctx, cancel := context.WithTimeout(rn.ctx, actorQuestionTimeout)
			defer cancel()
			if offset < 0 {
				if _, err := rn.CurrentTwin(ctx, device.Ref{Device: id}); !errors.Is(err, device.ErrNotFound) {
					return false, err
				}
				return true, nil
			}
			return rn.DeletedSince(ctx, id, device.LogPosition{Partition: p, Next: offset + 1})
		},
	}
}

// ReadChangelogs implements host.ChangelogCore.
func (c *pipelinesCore) ReadChangelogs(ctx context.Context, fenced bool) error {
	if len(c.ActorTables()) == 0 || !fenced && c.now().Sub(c.followed) < followActorsEvery {
		return nil
	}
	if err := c.SettleActors(c.source.planOf(c.partition).pipelines); err != nil {
		return err
	}
	for _, t := range c.ActorTables() {
		if err := c.readTable(ctx, t, fenced); err != nil {
			return err
		}
	}
	c.followed = c.now()
	return nil
}

// fillNewTables reads the tables that a Switch has added.
func (c *pipelinesCore) fillNewTables() error {
	for _, t := range c.ActorTables() {
		if t.Ready {
			continue
		}
		if err := c.readTable(c.runner.ctx, t, true); err != nil {
			return err
		}
	}
	return nil
}

// readTable brings a table up to the end of its topic. If the topic is missing, a new table does not become
// ready. The hub never creates such a topic again, because the actors would silently start from nothing.
func (c *pipelinesCore) readTable(ctx context.Context, t *pipelines.ActorTable, fenced bool) error {
	log, now := c.runner.Log, windows.TickOf(c.runner.Group.Clocks().Stamp)
	there, err := log.PartitionOffsets(ctx, t.Topic, c.partition)
	// A broker may not have heard of a new topic yet.
	for try := 0; fenced && try < 5 && errors.Is(err, eventlog.ErrNoTopic) && pause.For(ctx, 200*time.Millisecond); try++ {
		there, err = log.PartitionOffsets(ctx, t.Topic, c.partition)
	}
	if errors.Is(err, eventlog.ErrNoTopic) && (!t.Ready || !fenced) {
		return nil
	}
	if err == nil && !t.Ready {
		err = t.Load(func(s actor.Synced) bool { return c.usableCopy(ctx, t, s, there, now) })
	}
	end := there.Stable
	if fenced {
		end = there.High
	}
	if err == nil {
		err = log.ReadRange(ctx, t.Topic, c.partition, max(t.Synced.Offset, there.Start), end, func(r *eventlog.Record) error {
			t.Synced.Offset = r.Offset + 1 // a standby copy that is interrupted goes on from here
			return t.Apply(r.Key, r.Value)
		})
	}
	if err != nil {
		return fmt.Errorf("pipeline %q: cannot read the state of %s from topic %s: %w", t.Pipeline, t.Actor.Function, t.Topic, err)
	}
	t.Ready, t.Synced = true, actor.Synced{Offset: max(end, t.Synced.Offset), At: now}
	return nil
}

// usableCopy reports whether the topic still has all that the local copy of a table lacks. An old copy could
// miss a tombstone.
func (c *pipelinesCore) usableCopy(ctx context.Context, t *pipelines.ActorTable, s actor.Synced, there eventlog.Range, now windows.Tick) bool {
	if s.Offset > there.High {
		c.runner.Group.Logger.Error("the log was set back, so an actor continues with an older state; check its results, and reset its keys if necessary",
			"pipeline", t.Pipeline, "topic", t.Topic, "partition", c.partition, "was_at", s.Offset, "ends_at", there.High)
		return false
	}
	configs, _ := c.runner.Log.DescribeConfigs(ctx, t.Topic) // a hosted log may not tell
	kept, known := configs[t.Topic].Number("delete.retention.ms")
	if !known {
		kept = windows.Day.Millis() // Kafka's default
	}
	return (now - s.At).Millis() < kept/2
}

// MarkChangelogs implements host.ChangelogCore. Without an answer, a recovery merely reads more.
func (c *pipelinesCore) MarkChangelogs(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	for _, t := range c.ActorTables() {
		now := windows.TickOf(c.runner.Group.Clocks().Stamp)
		if there, err := c.runner.Log.PartitionOffsets(ctx, t.Topic, c.partition); err == nil && t.Ready {
			t.Synced = actor.Synced{Offset: there.High, At: now}
		}
	}
}
