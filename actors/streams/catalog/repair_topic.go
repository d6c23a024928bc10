package catalog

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
)

// UsesRepairs reports whether the hub has claimed the topic of repairs. It reads only the node's settings.
func (cat *Catalog) UsesRepairs() bool {
	return cat.Settings.Claimed(cat.Hub, eventlog.RepairsTopic(cat.Hub).Name)
}

// EnsureRepairsTopic claims and creates the topic of repairs, unless the hub has done so.
func (cat *Catalog) EnsureRepairsTopic(ctx context.Context) error {
	if err := cat.claimRepairsTopic(ctx); err != nil {
		return err
	}

	spec := eventlog.RepairsTopic(cat.Hub)
	if err := cat.Log.EnsureTopics(ctx, spec); err != nil {
		return CreationError(spec.Name, err)
	}
	return nil
}

// claimRepairsTopic reserves the topic's name, which earlier releases have left to users.
func (cat *Catalog) claimRepairsTopic(ctx context.Context) error {
	if cat.UsesRepairs() {
		return nil
	}

	topic := eventlog.RepairsTopic(cat.Hub).Name
	claim := settings.TopicClaim(cat.Hub, topic)
	return cat.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		if values[claim.Key] != nil {
			return nil, nil // another node was faster
		}

		// Without a claim, an existing topic belongs to a user.
		switch _, err := cat.Log.Topic(ctx, topic); {
		case err == nil:
			return nil, fmt.Errorf("repairs need the topic name %s, but a topic with that name exists; copy its records to another topic if you need them, and delete it%.0w", topic, device.ErrArgument)
		case !errors.Is(err, eventlog.ErrNoTopic):
			return nil, err
		}
		return []settings.Entry{claim}, nil
	})
}

// prepareRepairs makes sure that the pipelines with the setting repair can write their marks.
func (cat *Catalog) prepareRepairs(ctx context.Context, defs []pipelines.Definition, list []Prepared) {
	ensure := sync.OnceValue(func() error { return cat.EnsureRepairsTopic(ctx) })
	for i := range list {
		p := &list[i]
		if defs[i].Repair == 0 || p.Err != nil {
			continue
		}

		p.Err = ensure()
		if p.Err == nil {
			p.Results = append(p.Results, p.repairs)
		}
	}
}

// AppendMarks starts repairs whose cause no core has seen.
func (cat *Catalog) AppendMarks(ctx context.Context, list []marks.Mark) error {
	if err := cat.EnsureRepairsTopic(ctx); err != nil {
		return err
	}

	appender, err := cat.Log.NewAppender(eventlog.AppenderOptions{})
	if err != nil {
		return err
	}
	defer appender.Close()

	done := make(chan error, 1)
	for some := range slices.Chunk(list, marks.PerRecord) {
		key, value := marks.Encode(rand.Text(), some)
		record := eventlog.Record{Topic: eventlog.RepairsTopic(cat.Hub).Name, Key: []byte(key), Value: value}

		appender.Append(ctx, &record, func(_ *eventlog.Record, err error) { done <- err })
		if err := <-done; err != nil {
			return err
		}
	}
	return nil
}
