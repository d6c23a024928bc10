package eventlog

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/persistence/logserver/batch"
)

// directSource reads from a log in this process, without requests, answers and the goroutines
// for them. It is owned by the goroutine that polls.
type directSource struct {
	log     *Log
	options ReaderOptions
	parts   []*directPartition
	turn    int                  // which of parts is read first
	wakes   []reflect.SelectCase // memory for wait
}

type directPartition struct {
	topicPartition
	progress
	id     [16]byte // of the topic when it was first read
	known  bool     // id is
	paused bool
	bytes  int // that the last read brought
	// moved is closed when the partition changes. It is nil unless the last read reached the end.
	moved <-chan struct{}
}

func newDirectSource(l *Log, o ReaderOptions) *directSource { return &directSource{log: l, options: o} }

func (d *directSource) close() {}

func (d *directSource) apply(c assignmentChange) {
	at := slices.IndexFunc(d.parts, func(p *directPartition) bool { return p.topicPartition == c.tp })
	switch c.kind {
	case changeAssign, changeUnassign:
		if at >= 0 {
			d.parts = slices.Delete(d.parts, at, at+1)
		}
		if c.kind == changeAssign {
			d.parts = append(d.parts, &directPartition{topicPartition: c.tp, progress: progress{c.offset, c.id}})
		}
	case changePause, changeResume:
		if at >= 0 {
			d.parts[at].paused = c.kind == changePause
		}
	}
}

func (d *directSource) poll(ctx context.Context) ([]Batch, error) {
	for {
		batches, busy := d.look()
		if len(batches) > 0 || ctx.Err() != nil {
			return batches, nil
		}
		d.wait(ctx, busy)
	}
}

// wait returns when there may be something to read.
func (d *directSource) wait(ctx context.Context, busy bool) {
	d.wakes = append(d.wakes[:0], receive(ctx.Done()))
	if busy {
		retry := time.NewTimer(retryDelay)
		defer retry.Stop()
		d.wakes = append(d.wakes, receive(retry.C))
	}
	for _, p := range d.parts {
		if !p.paused && p.moved != nil {
			d.wakes = append(d.wakes, receive(p.moved))
		}
	}
	reflect.Select(d.wakes)
}

func receive[T any](c <-chan T) reflect.SelectCase {
	return reflect.SelectCase{Dir: reflect.SelectRecv, Chan: reflect.ValueOf(c)}
}

// atEnd reports whether the partition has not changed since it was read to its end.
func (p *directPartition) atEnd() bool {
	if p.moved == nil {
		return false
	}
	select {
	case <-p.moved:
		return false
	default:
		return true
	}
}

// look reads what is there of all partitions. busy reports that the log can't be read for the
// moment.
func (d *directSource) look() (batches []Batch, busy bool) {
	room := int(d.options.MaxBytes)
	d.turn++
	for i := range d.parts {
		p := d.parts[(d.turn+i)%len(d.parts)]
		if p.paused || room <= 0 || p.atEnd() {
			continue
		}
		b, n, err := d.read(p, room)
		room -= n
		switch {
		case errors.Is(err, kerr.KafkaStorageError):
			busy = true
		case err != nil:
			batches = append(batches, stopped(p.topicPartition, p.progress, err))
		case b.Next > b.First:
			p.next = b.Next
			batches = append(batches, b)
		}
	}
	for i := range batches {
		if b := &batches[i]; b.Err != nil {
			d.apply(assignmentChange{kind: changeUnassign, tp: topicPartition{b.Topic, b.Partition}})
		}
	}
	return batches, busy
}

// read returns what comes next of a partition, and how many bytes that takes.
func (d *directSource) read(p *directPartition, room int) (b Batch, n int, err error) {
	log := d.log.opts.Server
	// The watch begins before the read, so that no change in between is missed.
	moved := log.Watch(p.topic, p.partition)
	p.moved = nil
	topic, ok := log.Topic(p.topic)
	if !ok || p.known && topic.ID != p.id {
		return b, 0, kerr.UnknownTopicOrPartition
	}
	p.id, p.known = topic.ID, true
	first := d.log.ContinuedFrom(p.topic)
	from := d.log.ownOffset(p.topic, p.next)
	ask := logserver.Read{Offset: from, MaxBytes: min(room, int(d.options.MaxPartitionBytes)), Committed: !d.options.ReadUncommitted, AtLeastOne: true}
	ask.Topic, ask.Partition = p.topic, p.partition
	got := log.Read(ask, fetchBuffer(p.bytes, ask.MaxBytes))
	if errors.Is(got.Err, kerr.OffsetOutOfRange) && p.next == logStart {
		ask.Offset = got.LogStart
		got = log.Read(ask, got.Batches)
	}
	if got.Err != nil {
		return b, 0, got.Err
	}
	b = Batch{
		Topic: p.topic, Partition: p.partition, TopicID: topic.ID, Assignment: p.assignment,
		First: p.next, Next: p.next, Stable: got.LastStable + first, High: got.HighWatermark + first,
		packed: &packedRecords{raw: got.Batches, from: ask.Offset, first: first, aborted: got.Aborted, control: d.options.control},
	}
	for raw := got.Batches; len(raw) > 0; {
		h, err := batch.Peek(raw)
		if err != nil {
			return b, 0, err
		}
		raw = raw[h.Size():]
		b.Next = h.Next() + first
		b.packed.left += int(h.Count)
	}
	end := b.Stable
	if d.options.ReadUncommitted {
		end = b.High
	}
	if p.bytes = len(got.Batches); p.bytes == 0 || b.Next >= end {
		p.moved = moved
	}
	if !d.options.Packed && p.bytes > 0 {
		records, err := b.Take(new(Piece), b.packed.left)
		if err != nil {
			return b, 0, err
		}
		b.Records, b.packed = records, nil
	}
	return b, p.bytes, nil
}
