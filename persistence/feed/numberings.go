package feed

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
)

// numberings keeps the newest known numbering of each partition.
type numberings struct {
	log   *eventlog.Log
	topic string                       // of the checkpoints
	core  func(partition int32) string // key of a partition's checkpoints

	mu  sync.Mutex // guards all
	all map[int32]*numbering
}

func (ns *numberings) of(partition int32) *numbering {
	ns.mu.Lock()
	defer ns.mu.Unlock()
	n := ns.all[partition]
	if n == nil {
		n = &numbering{source: ns, partition: partition, turn: make(chan struct{}, 1), end: -1}
		ns.all[partition] = n
	}
	return n
}

// numbering is the newest known numbering of one partition, as read from the checkpoints of the
// core that writes the partition.
//
// Without the numbering, a record that has no sequence number header is ambiguous: it is an old
// event or a record that readers do not receive. So the checkpoint is always read after the records,
// and up to the high watermark. A record's checkpoint is written before the record's transaction
// commits, so this order finds that checkpoint or a later one. The last stable offset would not
// do, because the open transaction of another core can hold it back.
type numbering struct {
	source    *numberings
	partition int32
	known     atomic.Pointer[eventlog.Numbering] // nil: it had not begun at end

	turn chan struct{} // holds one token while the checkpoint is read; guards end
	end  int64         // known covers the events before this offset; -1: never read
}

// covering returns a numbering that covers all records before an offset, which the caller has
// seen to be stable. It reads the checkpoint unless it has already done so for that offset.
func (n *numbering) covering(ctx context.Context, end int64) (*eventlog.Numbering, error) {
	select {
	case n.turn <- struct{}{}:
		defer func() { <-n.turn }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if end != n.end {
		c, err := n.checkpoint(ctx)
		if err != nil {
			return nil, fmt.Errorf("cannot read the sequence numbers of partition %d from topic %s: %w", n.partition, n.source.topic, err)
		}
		n.known.Store(c.Events)
		n.end = end
	}
	return n.known.Load(), nil
}

// checkpoint returns the newest checkpoint of the partition's core, or an empty one if there is none.
func (n *numbering) checkpoint(ctx context.Context) (*recovery.Checkpoint, error) {
	log, topic, key := n.source.log, n.source.topic, n.source.core(n.partition)
	bounds, err := boundsOf(ctx, log, topic, n.partition)
	if err != nil {
		return nil, err
	}
	r, err := log.LastMatch(ctx, topic, n.partition, bounds.Start, bounds.High, func(r *eventlog.Record) bool { return string(r.Key) == key })
	if r == nil && err == nil && bounds.High > bounds.Start {
		// Compaction may have replaced the checkpoint during the search. LastByKey allows for that,
		// but it opens a connection of its own.
		r, _, err = log.LastByKey(ctx, topic, n.partition, []byte(key))
	}
	if r == nil || err != nil {
		return &recovery.Checkpoint{}, err
	}
	return recovery.DecodeCheckpoint(r.Value)
}
