package topicread

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/outage"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/offsetgap"
)

// topicReading is one reading of a topic.
type topicReading struct {
	t       Reader
	r       *api.TailRequest
	reader  *eventlog.Reader
	visit   func(*api.TopicRecord) error
	visited int
	next    map[int32]int64 // what is read next of the partitions that moved
	at      map[int32]int64 // what is read next of all
	skipped int64           // not told yet
	record  api.TopicRecord // handed out last; its headers are used again
	grows   bool            // partitions that are made meanwhile are read, too
	looked  time.Time       // for such ones

	deviceLog bool // the topic is the hub's device log
}

// errLimit ends a reading that has handed out enough.
var errLimit = errors.New("limit reached")

func (t Reader) Tail(ctx context.Context, r api.TailRequest, visit func(*api.TopicRecord) error) error {
	if !r.Follow {
		if err := t.settle(ctx, r.Topic); err != nil {
			return err
		}
	}
	offsets, err := t.offsets(ctx, r.Topic)
	if err != nil {
		return err
	}
	first, err := t.firstOffsets(ctx, &r, offsets)
	if err != nil {
		return err
	}
	if r.Follow { // a stream that has begun goes on after an outage
		ctx = outage.Watch(ctx, nil)
	}
	reader, err := t.Log.NewReader(eventlog.ReaderOptions{Budgeted: true, MaxBytes: 256 << 10})
	if err != nil {
		return err
	}
	defer reader.Close()
	g := &topicReading{t: t, r: &r, reader: reader, visit: visit, next: first, deviceLog: r.Topic == eventlog.NamesOf(t.Hub).DeviceLog}
	if r.Last > 0 {
		if err = g.readNewest(ctx, first, offsets); err == nil {
			for p := range first {
				first[p] = offsets[p].Stable
			}
		}
	}
	if err == nil && r.ByTime {
		err = g.readByTime(ctx, offsets)
	} else if err == nil {
		err = g.read(ctx, offsets)
	}
	if errors.Is(err, errLimit) {
		return nil
	}
	if errors.Is(err, eventlog.ErrNoTopic) {
		return fmt.Errorf("%w: topic %q was deleted: %w", device.ErrNoObject, r.Topic, err)
	}
	return err
}

// firstOffsets returns where the reading begins in each partition that it reads; with Last,
// how far back the newest records may lie.
func (t Reader) firstOffsets(ctx context.Context, r *api.TailRequest, offsets map[int32]eventlog.Range) (map[int32]int64, error) {
	var since map[int32]int64
	if !r.Since.IsZero() {
		var err error
		if since, err = t.Log.OffsetsSince(ctx, r.Topic, r.Since); err != nil {
			return nil, err
		}
	}
	only := r.Partition
	if only < 0 && len(r.Key) > 0 && t.keyed(r.Topic) {
		only = eventlog.Partition(r.Key, int32(len(offsets)))
	}
	first := make(map[int32]int64, len(offsets))
	for p, o := range offsets {
		if only >= 0 && p != only {
			continue
		}
		from := o.Stable
		if r.FromStart || r.Last > 0 {
			from = o.Start
		}
		if at, ok := since[p]; ok {
			from = at
		}
		if at, ok := r.From[p]; ok {
			if from = at; at > o.High {
				from = o.Start // of an earlier topic of this name
			}
		}
		first[p] = max(from, o.Start) // retention goes on
	}
	return first, nil
}

// keyed reports whether all records of a topic are in the partition that the log's partition
// function gives to their key. That holds where the hub alone writes: other programs may place
// records as they like, and topics can get more partitions.
func (t Reader) keyed(topic string) bool {
	names := eventlog.NamesOf(t.Hub)
	switch topic {
	case names.DeviceLog, names.Events, names.DeadLetter, names.Late:
		return true
	}
	return false
}

// read hands out records from g.next on.
func (g *topicReading) read(ctx context.Context, offsets map[int32]eventlog.Range) error {
	left := map[int32]int64{} // partitions whose records of the beginning are not all out
	behind := map[int32]bool{}
	for p, from := range g.next {
		if from < offsets[p].Stable {
			left[p], behind[p] = offsets[p].Stable, true
		}
		if g.r.Follow || behind[p] {
			g.reader.Assign(g.r.Topic, p, from)
		}
	}
	g.at = maps.Clone(g.next)
	g.grows, g.looked = g.r.Follow && len(g.at) == len(offsets), time.Now()
	if err := g.tell(len(left) == 0, len(behind) == 0); err != nil {
		return err
	}
	for g.r.Follow || len(left) > 0 {
		batches, err := g.poll(ctx)
		if err != nil {
			return err
		}
		for i := range batches {
			b := &batches[i]
			if errors.Is(b.Err, eventlog.ErrOffsetOutOfRange) {
				err = g.catchUp(ctx, b)
			} else if err = b.Err; err == nil {
				end, ok := left[b.Partition]
				err = g.hand(b, end, ok)
			}
			if err != nil {
				return err
			}
			if end, ok := left[b.Partition]; ok && b.Next >= end {
				delete(left, b.Partition)
			}
			if behind[b.Partition] = b.Next < b.Stable; !behind[b.Partition] {
				delete(behind, b.Partition)
			}
			g.at[b.Partition] = b.Next
		}
		if err := g.tell(len(left) == 0, len(behind) == 0); err != nil {
			return err
		}
		if len(left) > 0 {
			continue
		}
		if err := g.rest(ctx, behind); err != nil {
			return err
		}
	}
	return nil
}

// rest leaves the topic alone for as long as no record is wanted, and goes on with what comes
// after that. The reader fetches nothing meanwhile, as nobody polls it.
func (g *topicReading) rest(ctx context.Context, behind map[int32]bool) error {
	if g.r.Rest == nil || g.r.Key != nil || g.r.Accept != nil || g.r.Telemetry {
		return nil
	}
	d := g.r.Rest()
	if d <= 0 {
		return nil
	}
	if !pause.For(ctx, d) {
		return ctx.Err()
	}
	offsets, err := g.t.offsets(ctx, g.r.Topic)
	if err != nil {
		return err
	}
	for p, at := range g.at {
		end := max(at, offsets[p].Stable)
		g.skipped += g.gaps(p).Count(at, end)
		g.at[p], g.next[p] = end, end
		g.reader.Assign(g.r.Topic, p, end)
	}
	clear(behind)
	return g.tell(true, true)
}

// hand visits the records of a batch; those behind end came after the beginning.
func (g *topicReading) hand(b *eventlog.Batch, end int64, more bool) error {
	for _, rec := range b.Records {
		if !g.r.Follow && (!more || rec.Offset >= end) {
			break
		}
		if out := g.fill(b.Partition, rec); g.wanted(out) {
			if err := g.out(out); err != nil {
				return err
			}
		}
	}
	g.next[b.Partition] = b.Next
	return nil
}

func (g *topicReading) gaps(partition int32) offsetgap.List {
	return g.t.Log.Gaps(g.r.Topic, partition)
}

// catchUp goes on with the oldest record where retention has overtaken the reader.
func (g *topicReading) catchUp(ctx context.Context, b *eventlog.Batch) error {
	offsets, err := g.t.offsets(ctx, b.Topic)
	if err != nil {
		return err
	}
	o := offsets[b.Partition]
	g.skipped += g.gaps(b.Partition).Count(b.Next, o.Start)
	b.Next, b.Stable = o.Start, o.Stable
	g.next[b.Partition] = o.Start
	g.reader.Assign(b.Topic, b.Partition, o.Start)
	return nil
}

func (g *topicReading) fill(partition int32, rec *eventlog.Record) *api.TopicRecord {
	out := &g.record
	*out = api.TopicRecord{
		Topic: g.r.Topic, Partition: partition, Offset: rec.Offset, Timestamp: rec.Timestamp,
		Key: rec.Key, Value: rec.Value, Headers: out.Headers[:0],
	}
	for _, h := range rec.Headers {
		out.Headers = append(out.Headers, api.RecordHeader{Key: h.Key, Value: h.Value})
	}
	return out
}

func (g *topicReading) wanted(r *api.TopicRecord) bool {
	return (g.r.Key == nil || bytes.Equal(r.Key, g.r.Key)) && (!g.r.Telemetry || !g.isHubEvent(r)) && (g.r.Accept == nil || g.r.Accept(r))
}

// isHubEvent reports whether the hub created a record to describe a change, as opposed to
// a device message or a pipeline result.
func (g *topicReading) isHubEvent(r *api.TopicRecord) bool {
	if g.deviceLog {
		kind, _ := headerOf(r, device.HeaderKind)
		return kind != "" && kind != device.KindTelemetry
	}
	source, ok := headerOf(r, partition.EventSource)
	return ok && source != "Telemetry"
}

func (g *topicReading) out(r *api.TopicRecord) error {
	if err := g.visit(r); err != nil {
		return err
	}
	if g.visited++; g.r.Limit > 0 && g.visited >= g.r.Limit {
		return errLimit
	}
	return nil
}

func (g *topicReading) tell(begun, atEnd bool) error {
	if g.r.Progress != nil {
		if err := g.r.Progress(api.TailProgress{Next: g.next, Skipped: g.skipped, Begun: begun, AtEnd: atEnd}); err != nil {
			return err
		}
	}
	g.skipped = 0
	clear(g.next)
	return nil
}
