package demo

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/persistence/eventlog"
)

// demoRemind is after how many lines of results the processes are named again: what was said
// at the start has left the screen.
const demoRemind = 15

// remind says again which process is which node.
func (d *Hub) remind() {
	var all []string
	for _, n := range d.nodes {
		if info := d.infoOf(n); info != nil {
			all = append(all, killCommand(info.PID)+" (node "+n.name+")")
		}
	}
	d.say("To kill a node: %s", strings.Join(all, ", "))
}

// followRows prints each second how many results came, and one of them.
func (d *Hub) followRows(ctx context.Context, log *eventlog.Log) error {
	ranges, err := log.Offsets(ctx, demoPipeline)
	for errors.Is(err, eventlog.ErrNoTopic) {
		// Pipelines of the user's may write elsewhere.
		if !pause.For(ctx, time.Second) {
			return nil
		}
		ranges, err = log.Offsets(ctx, demoPipeline)
	}
	if err != nil {
		return err
	}
	reader, err := log.NewReader(eventlog.ReaderOptions{MaxWait: 100 * time.Millisecond})
	if err != nil {
		return err
	}
	defer reader.Close()
	for p, r := range ranges {
		reader.Assign(demoPipeline, p, r.High)
	}
	rows, lines, last := 0, 0, []byte(nil)
	for next := time.Now().Add(time.Second); ; {
		wait, cancel := context.WithDeadline(ctx, next)
		batches, err := reader.Poll(wait)
		cancel()
		if ctx.Err() != nil {
			return nil
		}
		if err != nil && !errors.Is(err, context.DeadlineExceeded) {
			return err
		}
		now := time.Now()
		for _, b := range batches {
			if b.Err != nil {
				return b.Err
			}
			for _, r := range b.Records {
				d.silence.row(string(r.Key), now)
				rows, last = rows+1, r.Value
			}
		}
		if now.Before(next) {
			continue
		}
		if last != nil { // the first window takes some seconds
			d.say("%3d rows  %s", rows, printable.JSON(last))
			if lines++; lines%demoRemind == 0 {
				d.remind()
			}
		}
		rows, next = 0, now.Add(time.Second)
	}
}

// demoSilence measures how long devices are without results. Its zero value is ready.
type demoSilence struct {
	mu    sync.Mutex           // guards the following, and what is in spans
	last  map[string]time.Time // results, by their keys
	spans []*silentSpan
}

// silentSpan is a time in which silence is measured.
type silentSpan struct {
	of      *demoSilence
	longest time.Duration
}

// row takes a result.
func (s *demoSilence) row(key string, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if at, ok := s.last[key]; ok {
		for _, span := range s.spans {
			span.longest = max(span.longest, now.Sub(at))
		}
	}
	if s.last == nil {
		s.last = map[string]time.Time{}
	}
	s.last[key] = now
}

// begin measures from now on.
func (s *demoSilence) begin() *silentSpan {
	s.mu.Lock()
	defer s.mu.Unlock()
	span := &silentSpan{of: s}
	s.spans = append(s.spans, span)
	return span
}

// end returns the longest time between two results of a device, of which the second came in
// the span or has not come yet, and how many devices have any.
func (p *silentSpan) end(now time.Time) (longest time.Duration, devices int) {
	s := p.of
	s.mu.Lock()
	defer s.mu.Unlock()
	s.spans = slices.DeleteFunc(s.spans, func(q *silentSpan) bool { return q == p })
	for _, at := range s.last {
		p.longest = max(p.longest, now.Sub(at))
	}
	return p.longest, len(s.last)
}
