package streams

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

// UsesRepairs reports whether the hub has claimed the topic of repairs. It reads only the node's settings.
func (rn *Runner) UsesRepairs() bool {
	return rn.Settings.Claimed(rn.Hub, eventlog.RepairsTopic(rn.Hub).Name)
}

// EnsureRepairsTopic claims and creates the topic of repairs, unless the hub has done so.
func (rn *Runner) EnsureRepairsTopic(ctx context.Context) error {
	if err := rn.claimRepairsTopic(ctx); err != nil {
		return err
	}
	spec := eventlog.RepairsTopic(rn.Hub)
	if err := rn.log.EnsureTopics(ctx, spec); err != nil {
		return creationError(spec.Name, err)
	}
	return nil
}

// claimRepairsTopic reserves the topic's name, which earlier releases have left to users.
func (rn *Runner) claimRepairsTopic(ctx context.Context) error {
	if rn.UsesRepairs() {
		return nil
	}
	version, err := rn.Settings.Rules()
	if err != nil {
		return err
	}
	if windows.Rules(version) < windows.Rules6 {
		return fmt.Errorf("repairs cannot be used until all nodes are upgraded; finish the upgrade, then try again%.0w", device.ErrUnavailable)
	}
	topic := eventlog.RepairsTopic(rn.Hub).Name
	claim := settings.TopicClaim(rn.Hub, topic)
	return rn.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		if values[claim.Key] != nil {
			return nil, nil // another node was faster
		}
		switch _, err := rn.log.Topic(ctx, topic); {
		case err == nil:
			return nil, fmt.Errorf("repairs need the topic name %s, but a topic with that name exists; copy its records to another topic if you need them, and delete it%.0w", topic, device.ErrArgument)
		case !errors.Is(err, eventlog.ErrNoTopic):
			return nil, err
		}
		return []settings.Entry{claim}, nil
	})
}

// prepareRepairs makes sure that the pipelines with the setting repair can write their marks.
func (rn *Runner) prepareRepairs(ctx context.Context, defs []pipelines.Definition, list []prepared) {
	ensure := sync.OnceValue(func() error { return rn.EnsureRepairsTopic(ctx) })
	for i := range list {
		p := &list[i]
		if defs[i].Repair == 0 || p.err != nil {
			continue
		}
		p.err = ensure()
		if p.err == nil {
			p.results = append(p.results, p.repairs)
		}
	}
}

// AppendMarks starts repairs whose cause no core has seen.
func (rn *Runner) AppendMarks(ctx context.Context, list []marks.Mark) error {
	if err := rn.EnsureRepairsTopic(ctx); err != nil {
		return err
	}
	appender, err := rn.log.NewAppender(eventlog.AppenderOptions{})
	if err != nil {
		return err
	}
	defer appender.Close()
	done := make(chan error, 1)
	for some := range slices.Chunk(list, marks.PerRecord) {
		key, value := marks.Encode(rand.Text(), some)
		record := eventlog.Record{Topic: eventlog.RepairsTopic(rn.Hub).Name, Key: []byte(key), Value: value}
		appender.Append(ctx, &record, func(_ *eventlog.Record, err error) { done <- err })
		if err := <-done; err != nil {
			return err
		}
	}
	return nil
}
