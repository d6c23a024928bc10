package eventlog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

const (
	// holdValidFor is how long a hold counts after the log last showed it. The topic may be gone by then.
	holdValidFor = time.Minute
	// holdKeptFor lets two queries recognize a hold in a topic that nothing else looks at.
	holdKeptFor = 24 * time.Hour
)

// Hold is a transaction that has kept all readers from the rest of a partition for longer than any
// transaction of the hub can.
type Hold struct {
	Topic     string
	Partition int32
	// Offset is where the transaction begins, as Kafka's tools count.
	Offset int64
	// Since is when this process first saw the transaction. The timestamps of its records do not tell
	// its age, because producers choose them.
	Since time.Time

	seen time.Time // when this process last saw the transaction
	end  int64     // of the partition at Since, so a transaction that begins below it is at least as old
}

// String says which records are held back, and since when.
func (h Hold) String() string {
	return fmt.Sprintf("an open transaction has held back topic %s partition %d from offset %d since at least %s",
		h.Topic, h.Partition, h.Offset, h.Since.UTC().Format(time.RFC3339))
}

// HoldRemedy says how to end a [Hold]. The hub never aborts the transaction itself, which needs a right on the
// whole cluster, and may undo half of a commit.
const HoldRemedy = "let the producer of the transaction commit it, or restart that producer; if the transaction hangs in Kafka, " +
	"end it with 'kafka-transactions.sh abort --topic TOPIC --partition N --start-offset OFFSET'"

// holdTable has at most one entry for each partition: its oldest open transaction, however young.
type holdTable struct {
	mu   sync.Mutex
	open map[topicPartition]Hold
}

// noteHold compares the ends of a partition, as the log counts them, with those that were noted before.
func (l *Log) noteHold(topic string, partition int32, stable, high int64) {
	key, now := topicPartition{topic, partition}, l.opts.Clock.Now()
	l.holds.mu.Lock()
	defer l.holds.mu.Unlock()

	if stable >= high {
		delete(l.holds.open, key)
		return
	}

	// A busy partition always has an open transaction, but not the same one.
	h, known := l.holds.open[key]
	if isSame := known && h.Offset <= stable && stable < h.end; !isSame {
		h = Hold{Topic: topic, Partition: partition, Since: now, end: high}
	}
	h.Offset, h.seen = stable, now
	l.holds.open[key] = h
}

// Holds returns the holds that [Log.Offsets] and [Log.LookForHolds] have found, in the order of their
// partitions. It does not ask the log.
func (l *Log) Holds() (holds []Hold) {
	now := l.opts.Clock.Now()
	l.holds.mu.Lock()
	defer l.holds.mu.Unlock()

	for _, h := range l.holds.open {
		// Only what the log has shown counts, so an outage makes no hold of a short transaction.
		if h.seen.Sub(h.Since) >= hangingAfter && now.Sub(h.seen) < holdValidFor {
			holds = append(holds, h)
		}
	}
	slices.SortFunc(holds, func(a, b Hold) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	return holds
}

// LookForHolds notes the open transactions of some topics, with the same few requests for any number of topics.
// It needs only the right Describe. A topic that is missing or denied, or a partition without a leader, does not
// hinder the others.
func (l *Log) LookForHolds(ctx context.Context, names []string) error {
	now := l.opts.Clock.Now()
	l.holds.mu.Lock()
	maps.DeleteFunc(l.holds.open, func(_ topicPartition, h Hold) bool { return now.Sub(h.seen) > holdKeptFor })
	l.holds.mu.Unlock()

	// The client's cache must not learn that a topic is missing, because the hub may be creating it.
	described, err := l.Topics(uncached(ctx), names...)
	names = slices.DeleteFunc(described.md.Topics.Names(), func(name string) bool { return described.md.Topics[name].Err != nil })
	if len(names) == 0 {
		return err
	}

	stable, stableErr := adminOf(l).ListCommittedOffsets(ctx, names...)
	high, highErr := adminOf(l).ListEndOffsets(ctx, names...)
	eachUsed(l, stable, func(s kadm.ListedOffset) {
		if h, ok := high.Lookup(s.Topic, s.Partition); ok && s.Err == nil && h.Err == nil {
			l.noteHold(s.Topic, s.Partition, s.Offset, h.Offset)
		}
	})
	return errors.Join(stableErr, highErr)
}
