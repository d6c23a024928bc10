package hub

import (
	"context"
	"errors"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
)

// backlog is what waits at an endpoint.
type backlog struct {
	messages int64
	oldest   time.Time // zero: nothing waits, or it is not known
}

// backlogWithin is how long the log may take to say what waits at all webhooks.
const backlogWithin = 2 * time.Second

// backlogOf says what of a webhook's topic is not posted yet, by the offsets that whichever
// node posts commits every second. Not each offset is a message: the ends of transactions
// have one, too. So the first records of each partition are read, which tells the oldest
// as well, and where there are more, they are taken to be as dense.
func backlogOf(ctx context.Context, log *eventlog.Log, topic string) (backlog, error) {
	ranges, err := log.Offsets(ctx, topic)
	if errors.Is(err, eventlog.ErrNoTopic) {
		return backlog{}, nil // nothing was ever sent there
	}
	if err != nil {
		return backlog{}, err
	}
	posted, err := log.GroupOffsets(ctx, topic, topic)
	if err != nil {
		return backlog{}, err
	}
	var b backlog
	for p, r := range ranges {
		at, ok := posted[p]
		if !ok || at < r.Start || at > r.High {
			at = r.Start
		}
		if err := b.add(ctx, log, topic, p, at, r.Stable); err != nil {
			return b, err
		}
	}
	return b, nil
}

// backlogSample is how many offsets of a partition are read to estimate its backlog.
const backlogSample = 2000

// add counts the messages that a partition has from one offset to another.
func (b *backlog) add(ctx context.Context, log *eventlog.Log, topic string, partition int32, from, end int64) error {
	n, next := int64(0), from
	for n == 0 && next < end { // aborted transactions may fill a whole sample
		to := min(next+backlogSample, end)
		err := log.ScanRange(ctx, topic, partition, next, to, func(r *eventlog.Record) error {
			if n++; b.oldest.IsZero() || r.Timestamp.Before(b.oldest) {
				b.oldest = r.Timestamp
			}
			return nil
		})
		if err != nil {
			return err
		}
		next = to
	}
	if n > 0 {
		b.messages += n + (end-next)*n/(next-from)
	}
	return nil
}
