package topicread

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/persistence/eventlog"
)

// The newest records of a topic are found from the ends of its partitions backwards.
//
// Each round reads a stretch before what is known, of the partitions that may still have a
// newer record than the oldest that is kept. Example: the 100 newest of 8 partitions. The
// first round reads the last 64 offsets of each, 512 records. If the hundredth newest of them
// is from 12:00:05 and the oldest one read of partition 3 is from 12:00:07, partition 3 alone
// is read further, four times as far.
//
// Reading 100 records of each partition would do without the rounds, but only without a
// condition, and costs the most where there are many partitions.
const (
	firstStretch = 64
	// maxNewestRead bounds how many records are looked at for a condition that few meet.
	maxNewestRead = 200_000
	// maxNewestBytes bounds what is kept; one record is kept whatever its size.
	maxNewestBytes = 8 << 20
)

// newestRecords are the newest records found so far.
type newestRecords struct {
	want   int
	kept   []api.TopicRecord
	bytes  int
	parts  map[int32]*readBack
	read   int
	tooBig int // left out for maxNewestBytes
}

// readBack is how far a partition was read backwards.
type readBack struct {
	low    int64     // not before
	from   int64     // what lies behind is known
	oldest time.Time // of the first record behind from; zero: there is none
}

// readNewest hands out the newest records of each partition from its first offset on.
func (g *topicReading) readNewest(ctx context.Context, first map[int32]int64, offsets map[int32]eventlog.Range) error {
	n := &newestRecords{want: g.r.Last, parts: map[int32]*readBack{}}
	for p, low := range first {
		n.parts[p] = &readBack{low: low, from: offsets[p].Stable}
	}
	for stretch := int64(max(firstStretch, 2*n.want/max(len(n.parts), 1))); ; stretch *= 4 {
		open := map[int32]int64{} // where a stretch ends
		for p, b := range n.parts {
			if n.mayHold(b) {
				open[p] = b.from
				b.from, b.oldest = max(b.low, g.gaps(p).Back(b.from, stretch)), time.Time{}
				g.reader.Assign(g.r.Topic, p, b.from)
			}
		}
		if len(open) == 0 {
			break
		}
		if err := g.readStretches(ctx, n, open); err != nil {
			return err
		}
		n.trim()
	}
	g.skipped += int64(n.tooBig)
	for i := range n.kept {
		if err := g.out(&n.kept[i]); err != nil {
			return err
		}
	}
	return nil
}

// mayHold reports whether a partition may have more of the newest records.
func (n *newestRecords) mayHold(b *readBack) bool {
	switch {
	case b.from <= b.low, n.read >= maxNewestRead, n.tooBig > 0:
		return false
	case len(n.kept) < n.want, b.oldest.IsZero():
		return true
	}
	return b.oldest.After(n.kept[0].Timestamp)
}

// readStretches reads each open partition up to the end of its stretch.
func (g *topicReading) readStretches(ctx context.Context, n *newestRecords, open map[int32]int64) error {
	for len(open) > 0 {
		batches, err := g.reader.Poll(ctx)
		if err != nil {
			return err
		}
		for i := range batches {
			b := &batches[i]
			end, ok := open[b.Partition]
			if !ok {
				continue
			}
			part := n.parts[b.Partition]
			if errors.Is(b.Err, eventlog.ErrOffsetOutOfRange) {
				part.low = part.from // retention has passed it
				delete(open, b.Partition)
				continue
			}
			if b.Err != nil {
				return b.Err
			}
			for _, rec := range b.Records {
				if rec.Offset >= end {
					break
				}
				if n.read++; part.oldest.IsZero() {
					part.oldest = rec.Timestamp
				}
				if out := g.fill(b.Partition, rec); g.wanted(out) {
					n.keep(out)
				}
			}
			if b.Next >= end {
				g.reader.Unassign(b.Topic, b.Partition)
				delete(open, b.Partition)
			}
		}
	}
	return nil
}

// keep copies a record, whose memory is that of a whole fetch.
func (n *newestRecords) keep(r *api.TopicRecord) {
	c := *r
	c.Key, c.Value, c.Headers = bytes.Clone(r.Key), bytes.Clone(r.Value), slices.Clone(r.Headers)
	for i := range c.Headers {
		c.Headers[i].Value = bytes.Clone(c.Headers[i].Value)
	}
	n.kept = append(n.kept, c)
	if n.bytes += recordBytes(&c); len(n.kept) >= 2*n.want || n.bytes > 2*maxNewestBytes {
		n.trim()
	}
}

// trim puts what is kept in the order of time and removes what is too much.
func (n *newestRecords) trim() {
	slices.SortFunc(n.kept, func(a, b api.TopicRecord) int {
		return cmp.Or(a.Timestamp.Compare(b.Timestamp), cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Offset, b.Offset))
	})
	from, size := len(n.kept), 0
	for from > 0 && len(n.kept)-from < n.want {
		more := recordBytes(&n.kept[from-1])
		if size > 0 && size+more > maxNewestBytes {
			n.tooBig += min(from, n.want-(len(n.kept)-from))
			break
		}
		size += more
		from--
	}
	n.kept, n.bytes = slices.Delete(n.kept, 0, from), size
}

// recordBytes is what a record takes in memory, about.
func recordBytes(r *api.TopicRecord) int {
	size := 128 + len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		size += 40 + len(h.Key) + len(h.Value)
	}
	return size
}
