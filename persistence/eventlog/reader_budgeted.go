package eventlog

import (
	"context"
	"errors"
	"math"
	"net"
	"reflect"
	"slices"
	"sync"
	"time"
)

// budgetedSource reads with a cursor for each partition. A cursor never waits for records, so
// a partition that is at its end waits for a signal instead: from the log if that is in this
// process, and else from the log's endWatch.
type budgetedSource struct {
	log      *Log
	maxBytes int

	mu     sync.Mutex // guards the following; held by poll, except while it waits
	parts  []*budgetedPartition
	turn   int // which of parts is read first
	closed bool
}

type budgetedPartition struct {
	topicPartition
	assignment uint64
	cursor     *Cursor
	paused     bool
	moved      <-chan struct{} // closed when there may be more to read; nil: there may be now
	end        *watchedEnd     // in another process; nil until the partition was at its end
}

// budgetedRetryDelay is the pause between attempts to fetch from a log that is away.
const budgetedRetryDelay = 200 * time.Millisecond

func (s *budgetedSource) apply(c assignmentChange) {
	s.mu.Lock()
	defer s.mu.Unlock()
	at := slices.IndexFunc(s.parts, func(p *budgetedPartition) bool { return p.topicPartition == c.tp })
	switch {
	case s.closed:
	case c.kind == changeAssign && at < 0:
		s.parts = append(s.parts, &budgetedPartition{
			topicPartition: c.tp, assignment: c.id, cursor: s.log.NewCursor(c.tp.topic, c.tp.partition, c.offset),
		})
	case at < 0:
	case c.kind == changeAssign:
		p := s.parts[at]
		p.cursor.Close()
		p.assignment, p.cursor, p.paused, p.moved = c.id, s.log.NewCursor(c.tp.topic, c.tp.partition, c.offset), false, nil
	case c.kind == changeUnassign:
		s.removeLocked(s.parts[at])
	default:
		s.parts[at].paused = c.kind == changePause
	}
}

func (s *budgetedSource) removeLocked(p *budgetedPartition) {
	p.cursor.Close()
	s.log.ends.leave(p.end)
	s.parts = slices.DeleteFunc(s.parts, func(other *budgetedPartition) bool { return other == p })
}

func (s *budgetedSource) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for len(s.parts) > 0 {
		s.removeLocked(s.parts[0])
	}
}

func (s *budgetedSource) poll(ctx context.Context) ([]Batch, error) {
	for ctx.Err() == nil {
		batches, wakes := s.look(ctx)
		if len(batches) > 0 {
			return batches, nil
		}
		reflect.Select(append(wakes, receiveFrom(ctx.Done())))
	}
	return nil, nil
}

func receiveFrom[T any](c <-chan T) reflect.SelectCase {
	return reflect.SelectCase{Dir: reflect.SelectRecv, Chan: reflect.ValueOf(c)}
}

// look reads what is there of the partitions, and returns what to wait for if that is nothing.
func (s *budgetedSource) look(ctx context.Context) (batches []Batch, wakes []reflect.SelectCase) {
	s.mu.Lock()
	defer s.mu.Unlock()
	room := s.maxBytes
	s.turn++
	parts := slices.Clone(s.parts)
	for i := range parts {
		p := parts[(s.turn+i)%len(parts)]
		if p.paused || room <= 0 {
			continue
		}
		b, err := s.read(ctx, p, &room)
		_, unreachable := errors.AsType[net.Error](err)
		switch {
		case err != nil && (ctx.Err() != nil || unreachable || passingFetchError(err)):
			wakes = append(wakes, receiveFrom(time.After(budgetedRetryDelay)))
		case err != nil:
			batches = append(batches, stopped(p.topicPartition, progress{p.cursor.position, p.assignment}, err))
			s.removeLocked(p)
		case b.Next > b.First:
			batches = append(batches, b)
		case p.moved != nil:
			wakes = append(wakes, receiveFrom(p.moved))
		default: // its window was dropped before it was read
			wakes = append(wakes, receiveFrom(time.After(0)))
		}
	}
	return batches, wakes
}

// read returns what comes next of a partition, and takes its size off room.
func (s *budgetedSource) read(ctx context.Context, p *budgetedPartition, room *int) (Batch, error) {
	c := p.cursor
	if r, end := c.head(); r == nil && end == c.position {
		if err := s.fill(ctx, p); err != nil {
			return Batch{}, err
		}
	}
	b := Batch{Topic: p.topic, Partition: p.partition, Assignment: p.assignment, First: c.position, Stable: c.stable, High: c.high}
	for {
		r, end := c.head()
		if r == nil {
			c.MoveTo(end)
		}
		if r == nil || *room <= 0 {
			b.Next = c.position
			return b, nil
		}
		b.Records, *room = append(b.Records, r), *room-RecordBytes(r)
		c.MoveTo(r.Offset + 1)
	}
}

// fill fetches for a partition, unless it is known to have nothing new. If it has nothing,
// p.moved is set afterwards.
func (s *budgetedSource) fill(ctx context.Context, p *budgetedPartition) (err error) {
	c := p.cursor
	if p.moved != nil {
		select {
		case <-p.moved:
			p.moved = nil
		default:
			return nil
		}
	}
	if !s.log.Remote() {
		watch := s.log.opts.Server.Watch(p.topic, p.partition) // before the fetch, lest a record is missed
		moved, err := c.fill(ctx, math.MaxInt64)
		if err == nil && !moved {
			p.moved = watch
		}
		return err
	}
	if p.end != nil && c.position == c.stable {
		if p.moved, err = s.log.ends.beyond(p.end, c.position); errors.Is(err, ErrOffsetOutOfRange) {
			s.log.ends.leave(p.end) // the fetch says whether that holds for the cursor, too
			p.end = nil
		} else if p.moved != nil || err != nil {
			return err
		}
	}
	moved, err := c.fill(ctx, math.MaxInt64)
	if err != nil || moved {
		return err
	}
	if p.end == nil {
		if p.end, err = s.log.ends.enter(s.log, p.topicPartition, c.position); err != nil {
			return err
		}
	}
	if p.moved, _ = s.log.ends.beyond(p.end, c.position); p.moved == nil {
		// The end has moved since the fetch, or the watch has failed: look again soon.
		c.stable = c.position
		soon := make(chan struct{})
		time.AfterFunc(metadataMinAge, func() { close(soon) })
		p.moved = soon
	}
	return nil
}
