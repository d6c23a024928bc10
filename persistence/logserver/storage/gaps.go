package storage

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/gemello/gemello/persistence/logserver/batch"
	"github.com/gemello/gemello/persistence/offsetgap"
)

// Gaps returns the gaps that restores have left in a partition. They outlast its records.
func (l *Log) Gaps(tp TopicPartition) offsetgap.List {
	if p := l.directory.Load().partition(tp); p != nil {
		return p.gapList()
	}
	return nil
}

func (p *partition) gapList() offsetgap.List {
	if gaps := p.gaps.Load(); gaps != nil {
		return *gaps
	}
	return nil
}

func (p *partition) addGap(g offsetgap.Gap) {
	p.gaps.Store(new(slices.Concat(p.gapList(), offsetgap.List{g})))
}

// ForgetProducers aborts every open transaction, forgets all producers, and makes new producer IDs begin at an ID.
//
// It is for a restored copy of a log, whose producers have gone on with the original. A producer that was still known
// would have a hole in its sequence numbers, and could commit a transaction whose first records are lost. An unknown
// producer continues with any sequence number, and must abort its transaction.
func (l *Log) ForgetProducers(ctx context.Context, firstProducer int64) error {
	err := l.change(ctx, func(b *build) error {
		for _, t := range b.st.txns {
			if t.state == txnOngoing {
				b.abortAndFence(t)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}

	// This needs a second commit, because a commit writes the changed transactions last.
	return l.change(ctx, func(b *build) error {
		clear(b.st.txns)
		for _, p := range b.st.byUID {
			clear(p.producers)
		}
		for _, tag := range []byte{tagTxn, tagProducer} {
			b.deleteRange([]byte{tag}, []byte{tag + 1})
		}

		b.st.producer = max(b.st.producer, firstProducer)
		b.counted = true
		return nil
	})
}

// Skip makes a partition continue at gap.To. It ignores gap.From, because the gap begins at the partition's end.
// The partition must have no open transaction and no other writer.
// Errors: UnknownTopicOrPartition; InvalidRequest if the partition has reached gap.To.
func (l *Log) Skip(ctx context.Context, tp TopicPartition, gap offsetgap.Gap) error {
	caughtUp, err := l.afterLastRecord(tp)
	if err != nil {
		return err
	}

	return l.change(ctx, func(b *build) error {
		p := b.st.partition(tp)
		switch {
		case p == nil:
			return kerr.UnknownTopicOrPartition
		case gap.To <= p.next || len(p.unstable) > 0:
			return kerr.InvalidRequest
		}

		gap.From = p.next
		b.skip(p, gap)

		// Kafka's tools would show the gap as lag. An offset with metadata is left to the reader that wrote it.
		for name, g := range b.st.groups {
			if old, has := g.committed[tp]; has && old.metadata == "" && old.offset >= caughtUp {
				b.commitOffset(name, tp, b.offset(Offset{TopicPartition: tp, Offset: gap.To, LeaderEpoch: old.leaderEpoch}))
			}
		}
		return nil
	})
}

// skip stores a gap and its marker.
func (b *build) skip(p *partition, gap offsetgap.Gap) {
	// Otherwise, the records before the gap would expire only with the marker.
	if p.open.first >= 0 {
		b.set(keyMark(p.uid, p.open.first), p.open.encode())
		p.open = noMark
	}

	b.set(keyNumbered(tagGap, p.uid, gap.From), encodeGap(gap))
	p.addGap(gap)

	p.next = gap.To - 1
	marker := batch.Marker(-1, -1, false, 0) // with a time, it would pass for the partition's newest record
	batch.SetBase(marker, p.next)
	b.put(p, marker, gap.To, 0)
}

// afterLastRecord returns the offset from which a partition has only transaction markers.
func (l *Log) afterLastRecord(tp TopicPartition) (offset int64, err error) {
	p := l.directory.Load().partition(tp)
	if p == nil {
		return 0, kerr.UnknownTopicOrPartition
	}

	offset = p.published.Load().high
	err = l.engine.view(func(db *pebble.DB) error {
		for {
			base, err := lastBefore(db, p.uid, offset)
			if err != nil || base < 0 {
				return err
			}

			value, err := get(db, keyBatch(p.uid, base))
			if err != nil {
				return err
			}
			if h, err := batch.Peek(value); err != nil || !h.Control() {
				return err
			}
			offset = base
		}
	})
	return offset, err
}

// keepGapMarker returns the start to which retention may move a partition instead. A marker stays until a record
// after it expires, or a reader that has rested before the gap would seem to have lost something.
func (p *partition) keepGapMarker(start int64) int64 {
	for _, g := range slices.Backward(p.gapList()) {
		if start > g.From && start <= g.To {
			start = g.From
		}
	}
	return start
}

func encodeGap(g offsetgap.Gap) []byte {
	b := []byte{1}
	for _, n := range [...]int64{g.To, g.BackedUp, g.Restored} {
		b = binary.BigEndian.AppendUint64(b, uint64(n))
	}
	return b
}

func (s *state) loadGap(key, value []byte) error {
	uid, from, err := splitNumbered(key)
	if err != nil {
		return err
	}
	p := s.byUID[uid]
	if p == nil {
		return fmt.Errorf("%w: a gap refers to partition %d, which does not belong to any topic", errFormat, uid)
	}

	d := decoder{b: value}
	d.version()
	g := offsetgap.Gap{From: from, To: d.i64(), BackedUp: d.i64(), Restored: d.i64()}
	if err := d.end("gap"); err != nil {
		return err
	}
	p.addGap(g)
	return nil
}
