package topicread

import (
	"context"
	"errors"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
)

// lookEvery is how often a reading that follows its topic looks whether that has got more
// partitions.
const lookEvery = 3 * time.Second

// poll waits for records; it may return without any.
func (g *topicReading) poll(ctx context.Context) ([]eventlog.Batch, error) {
	if !g.grows {
		return g.reader.Poll(ctx)
	}
	if time.Since(g.looked) >= lookEvery {
		g.looked = time.Now()
		if err := g.widen(ctx); err != nil {
			return nil, err
		}
	}
	within, cancel := context.WithDeadline(ctx, g.looked.Add(lookEvery))
	defer cancel()
	batches, err := g.reader.Poll(within)
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		return nil, nil
	}
	return batches, err
}

// widen reads partitions that were made meanwhile, from their start.
func (g *topicReading) widen(ctx context.Context) error {
	info, err := g.t.Log.Topic(ctx, g.r.Topic)
	if errors.Is(err, eventlog.ErrNoTopic) {
		return nil // the reader says so, too
	}
	for p := int32(len(g.at)); err == nil && p < info.Partitions; p++ {
		g.at[p] = 0
		g.reader.Assign(g.r.Topic, p, 0)
	}
	return err
}
