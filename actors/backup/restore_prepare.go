package backup

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
)

// firstOffset returns the offset at which all restored partitions begin. It is above the end of every old
// partition, so a reader's checkpoint is too low even in a partition that was removed and is added again.
func firstOffset(h *backupfile.Header, now time.Time) (first int64) {
	for _, p := range h.Positions {
		first = max(first, device.RestoredFrom(now, h.Created, p.End))
	}
	return first
}

// isExternal reports whether the log is an external one, which cannot begin a partition at an offset,
// and which nodes may reach during the restore.
func (r *restorer) isExternal() bool { return r.Begin == nil }

// prepareLog creates the topics that the restore fills, and opens the writer.
func (r *restorer) prepareLog(ctx context.Context) error {
	specs := eventlog.HubTopics(r.header.Hub, r.Plan.Partitions, r.Topics)
	specs = append(specs, r.Plan.actors.topics()...)
	for _, t := range r.Plan.filled {
		specs = append(specs, t.TopicSpec)
	}
	if r.Plan.formerTwins {
		specs = append(specs, eventlog.TwinHistoryTopic(r.header.Hub, r.Plan.Partitions, r.Topics))
	}

	if r.isExternal() {
		return r.prepareExternalLog(ctx, specs)
	}
	return r.prepareEmbeddedLog(ctx, specs)
}

// prepareEmbeddedLog creates the topics, and makes them begin above the offsets of the old log.
func (r *restorer) prepareEmbeddedLog(ctx context.Context, specs []eventlog.TopicSpec) error {
	if err := r.createTopics(ctx, specs); err != nil {
		return err
	}
	if err := r.out.open(); err != nil {
		return err
	}

	// Clients read the last four, and may have kept offsets of the old log.
	for _, topic := range []string{r.topics.DeviceLog, r.topics.Events, r.topics.Twins, r.topics.Late, r.topics.DeadLetter} {
		for p := range r.Plan.Partitions {
			if err := r.Begin(ctx, topic, p, r.first); err != nil {
				return err
			}
		}
	}
	return nil
}

// prepareExternalLog creates the topics. As early as possible, it writes a setting that keeps nodes from
// starting on a part of the backup.
func (r *restorer) prepareExternalLog(ctx context.Context, specs []eventlog.TopicSpec) error {
	early := slices.DeleteFunc(slices.Clone(specs), func(s eventlog.TopicSpec) bool {
		return s.Name != r.topics.Settings && s.Name != r.topics.DeviceLog
	})
	if err := r.createTopics(ctx, early); err != nil {
		return err
	}

	r.Log.Continue(r.topics.DeviceLog, r.first)
	if err := r.out.open(); err != nil {
		return err
	}

	// This precedes all other writes, because a log refuses records that are stamped by a wrong clock.
	if err := registry.SyncClock(ctx, r.Log, r.out.appender, r.topics.DeviceLog, "restore"); err != nil {
		return err
	}

	if err := r.commitSettings(ctx, settings.Entry{Key: settings.Restoring, Value: []byte("{}")}); err != nil {
		return err
	}
	return r.createTopics(ctx, specs)
}

func (r *restorer) createTopics(ctx context.Context, specs []eventlog.TopicSpec) error {
	if err := r.Log.EnsureTopics(ctx, specs...); err != nil {
		return fmt.Errorf("cannot set up the hub's topics: %w", err)
	}
	return nil
}
