package inputs

import (
	"context"
	"time"

	"github.com/gemello/gemello/edge/forward"
	"github.com/gemello/gemello/persistence/eventlog"
)

// longestSleep bounds the wait for a message to expire, because the clock may be corrected meanwhile.
const longestSleep = time.Hour

// tidy drops and deletes records. It returns after how long it must run again even if nothing
// happens, or 0 if it need not.
func (q *queue) tidy(ctx context.Context) (again time.Duration, err error) {
	s := q.s
	if p, piped := s.progress(q.topic); piped {
		return q.tidyPiped(ctx, p)
	}
	s.mu.Lock()
	level, evicted := s.levelLocked(), false
	s.mu.Unlock()
	err = q.walk(ctx, func(r *eventlog.Record) bool {
		m := forward.Decode(r)
		left := s.o.ExpiresIn(&m)
		s.mu.Lock()
		defer s.mu.Unlock()
		o := full
		switch {
		case r.Offset < q.head: // the module has answered meanwhile
		case left <= 0:
			o = expired
		case q.removedLocked():
			o = removed
		case q.waitingBytes > level:
			evicted = true
		default:
			if m.TTL > 0 {
				again = min(left, longestSleep)
			}
			return false
		}
		q.settleLocked(r.Offset, forward.Size(r), o)
		return true
	})
	if err != nil {
		return 0, err
	}
	if evicted && time.Since(q.warned) > time.Hour {
		q.warned = time.Now()
		s.o.Logger.Warn("dropping the oldest messages of a module's input, because the inputs are full; check that the module reads the input, or raise edge.store_bytes",
			"module", q.module, "input", q.input)
	}
	return again, q.deleteBefore(ctx, q.position())
}

// keepsTooMuchLocked reports whether a pipeline must give up its processed records. These have a
// separate limit, so that neither a pipeline nor a module that never reads takes room from the other.
func (q *queue) keepsTooMuchLocked() bool {
	var all int64
	for _, other := range q.s.queues {
		all += other.keptBytes
	}
	return all > q.s.o.MaxBytes/2 && q.keptBytes > q.s.o.MaxBytes/stretches
}

func (s *Service) progress(topic string) (Progress, bool) {
	if s.o.Pipelines == nil {
		return Progress{}, false
	}
	return s.o.Pipelines.Progress(topic)
}

// tidyPiped is tidy for an input that a pipeline reads.
//
// Processed records stay while open windows depend on them, so that a changed query can recompute
// its windows. If room is short, they stay only until the pipeline has saved its state. Unread
// records cannot be deleted under a running pipeline, so a pipeline that is too far behind is ended.
func (q *queue) tidyPiped(ctx context.Context, p Progress) (again time.Duration, err error) {
	s := q.s
	err = q.walk(ctx, func(r *eventlog.Record) bool {
		if r.Offset >= p.Position {
			return false
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		size := forward.Size(r)
		q.settleLocked(r.Offset, size, delivered)
		if n := len(q.kept); n == 0 || q.kept[n-1].bytes > s.o.MaxBytes/stretches {
			q.kept = append(q.kept, stretch{})
		}
		last := &q.kept[len(q.kept)-1]
		last.next, last.bytes, q.keptBytes = r.Offset+1, last.bytes+size, q.keptBytes+size
		return true
	})
	if err != nil {
		return 0, err
	}
	s.mu.Lock()
	head, short, overrun := q.head, q.keepsTooMuchLocked(), q.waitingBytes > 2*s.o.MaxBytes
	if short || q.waiting > 0 || head > p.Position { // the last holds while a pipeline starts or ends
		again = s.tidyEvery
	}
	s.mu.Unlock()
	switch {
	case overrun:
		return again, q.overrun(ctx)
	case short:
		s.o.Pipelines.Save(q.topic, p.Position)
		return again, q.deleteBefore(ctx, min(head, p.Saved))
	}
	return again, q.deleteBefore(ctx, min(head, p.Needed))
}

// overrun ends the pipeline and drops all that it has not read. Keeping the newer records would not
// help: after a suspension, the module's next pipeline begins at the end of the topic. A later tidy
// deletes the records, when the pipeline has let go of them.
func (q *queue) overrun(ctx context.Context) error {
	if err := q.s.o.Pipelines.Overrun(ctx, q.module); err != nil {
		return err
	}
	return q.walk(ctx, func(r *eventlog.Record) bool {
		q.s.mu.Lock()
		defer q.s.mu.Unlock()
		q.settleLocked(r.Offset, forward.Size(r), full)
		return true
	})
}

// walk calls visit for the waiting records, oldest first, until it returns false.
func (q *queue) walk(ctx context.Context, visit func(*eventlog.Record) bool) error {
	s := q.s
	s.mu.Lock()
	next, end, waiting := q.head, q.end, q.waiting
	s.mu.Unlock()
	if waiting == 0 {
		return nil
	}
	cursor := s.o.Log.NewCursor(q.topic, 0, next)
	defer cursor.Close()
	for {
		r, err := cursor.Peek(ctx, end)
		if r == nil {
			return err
		}
		if !visit(r) {
			return nil
		}
		cursor.MoveTo(r.Offset + 1)
	}
}
