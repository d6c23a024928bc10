package sinks_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/sinktest"
)

// memory is a destination for rows of the form {"n":N}. It refuses all other records.
type memory struct {
	resumes, flushes bool // which interfaces its writers implement
	limits           sinks.Limits
	// before, if set, is called before each write, which fails if before returns an error.
	before func(p sinks.Partition, b sinks.Batch) error

	mu        sync.Mutex
	down      bool
	rows      []int
	positions map[place]int64
}

type place struct {
	topic     [16]byte
	partition int32
}

var errDown = errors.New("the destination is down")

func (m *memory) Limits() sinks.Limits        { return m.limits }
func (m *memory) Check(context.Context) error { return nil }
func (m *memory) Close()                      {}

func (m *memory) delivered() []int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.rows)
}

func (m *memory) setDown(down bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.down = down
}

func (m *memory) Open(_ context.Context, p sinks.Partition) (sinks.Writer, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.down {
		return nil, errDown
	}
	w := &memoryWriter{m: m, p: p}
	w.stored, w.found = m.positions[place{p.TopicID, p.Number}]
	switch {
	case m.flushes && m.resumes:
		return resumingFlusher{flusher{w}}, nil
	case m.flushes:
		return flusher{w}, nil
	case m.resumes:
		return resumer{w}, nil
	}
	return w, nil
}

type memoryWriter struct {
	m      *memory
	p      sinks.Partition
	stored int64 // the position that the writer expects at the destination
	found  bool
	held   []int
	next   int64
	due    time.Time
}

func (w *memoryWriter) Close() {}

func (w *memoryWriter) Write(_ context.Context, b sinks.Batch) error {
	if w.m.before != nil {
		if err := w.m.before(w.p, b); err != nil {
			return err
		}
	}
	var rows []int
	for _, r := range b.Records {
		var row struct{ N *int }
		if json.Unmarshal(r.Value, &row) != nil || row.N == nil {
			return fmt.Errorf("%w: the row has no number", sinks.ErrRefused)
		}
		rows = append(rows, *row.N)
	}
	if w.m.flushes {
		w.held, w.next = append(w.held, rows...), b.Next
		return nil
	}
	return w.store(rows, b.Next)
}

func (w *memoryWriter) store(rows []int, next int64) error {
	m := w.m
	m.mu.Lock()
	defer m.mu.Unlock()
	at := place{w.p.TopicID, w.p.Number}
	switch {
	case m.down:
		return errDown
	case m.resumes && m.positions[at] != w.stored:
		return errors.New("another node has taken over")
	case m.positions == nil:
		m.positions = map[place]int64{}
	}
	m.rows, m.positions[at], w.stored = append(m.rows, rows...), next, next
	return nil
}

type resumer struct{ *memoryWriter }

func (w resumer) Resume() (int64, bool) { return w.stored, w.found }

type flusher struct{ *memoryWriter }

func (w flusher) Flush(_ context.Context, now time.Time) (int64, time.Time, error) {
	if w.due.IsZero() {
		w.due = now.Add(5 * time.Millisecond)
	}
	if now.Before(w.due) {
		return -1, w.due, nil
	}
	err := w.store(w.held, w.next)
	w.held, w.due = nil, time.Time{}
	return w.next, time.Time{}, err
}

type resumingFlusher struct{ flusher }

func (w resumingFlusher) Resume() (int64, bool) { return w.stored, w.found }

func TestEachTypeOfWriterPassesTheSuite(t *testing.T) {
	for _, c := range []struct {
		name             string
		resumes, flushes bool
	}{{"plain", false, false}, {"resumer", true, false}, {"flusher", false, true}, {"resuming_flusher", true, true}} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			sinktest.Run(t, sinktest.Kind{ExactlyOnce: c.resumes, New: func(*testing.T, sinktest.Env) sinktest.Destination {
				m := &memory{resumes: c.resumes, flushes: c.flushes, limits: sinks.Limits{Records: 4}}
				return sinktest.Destination{
					Sink: func() sinks.Sink { return m }, BadRow: []byte("bad"), Delivered: m.delivered,
					Outage: func() func() {
						m.setDown(true)
						return func() { m.setDown(false) }
					},
				}
			}})
		})
	}
}
