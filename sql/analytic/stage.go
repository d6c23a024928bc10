package analytic

import (
	"cmp"
	"fmt"
	"math/bits"
	"strings"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
	"github.com/gemello/gemello/windows/remark"
	"github.com/gemello/gemello/windows/rowstore"
	"github.com/gemello/gemello/windows/stage"
)

// Stage computes analytic functions on one partition. It implements [stage.Stage].
//
// # Steps
//
//  1. Add puts a row into the reorder buffer.
//  2. Advance takes the rows that the watermark has passed, in their order.
//  3. Each call removes the entries that are too old for the row from its track, adds the row, and
//     gives its result.
//  4. A timer deletes the history of a key whose rows have all expired.
//
// Timers only free space. A call checks the time of each entry that it reads, so no result depends
// on when the watermark advanced.
type Stage struct {
	calls  []sql.AnalyticCall
	queues int // of each history
	out    stage.Output
	work   stage.Work

	remarks remark.Reporter
	doubts  []sql.Doubt // by call

	waiting   *rowstore.Reorder
	histories *rowstore.Map[history]
	chunks    *rowstore.Map[[]byte]
	err       error

	// The current row and its key.
	row          *stage.Row
	key, keyHash []byte
	results      []windows.Value
	failures     []string
	cause        errkind.Kind // of the first failure that has a kind
	held         []byte       // the copies that hold has made

	// Buffers that the rows share.
	payload, name, sortKey []byte
	moving                 []entry
	numbers                []float64
	scratch                scratch
}

// New returns a stage without state.
func New(plan *sql.Analytic, storage stage.Storage, out stage.Output) stage.Stage {
	s := &Stage{calls: plan.Calls, out: out, work: storage.Work, remarks: storage.Remarks, waiting: rowstore.NewReorder(storage.Part('r'))}
	for i := range s.calls {
		s.queues += queuesOf(&s.calls[i])
		s.doubts = append(s.doubts, sql.Doubt{Kind: remark.MixedText, Text: s.calls[i].Text})
	}
	s.histories = rowstore.NewMap(storage.Part('h'), rowstore.Codec[history]{Append: appendHistory, Decode: s.decodeHistory, Size: sizeOfHistory})
	s.chunks = rowstore.NewMap(storage.Part('c'), rowstore.Codec[[]byte]{
		Append: func(dst []byte, chunk *[]byte) []byte { return append(dst, *chunk...) },
		Decode: func(b []byte, chunk *[]byte) error { *chunk = b; return nil },
		Size:   func(chunk *[]byte) int { return cap(*chunk) },
	})
	return s
}

// Add implements [stage.Stage].
func (s *Stage) Add(_ int, row *stage.Row) error {
	s.waiting.Add(0, row)
	return s.waiting.Err()
}

// Advance implements [stage.Stage].
func (s *Stage) Advance(watermark windows.Tick) error {
	for {
		_, row := s.waiting.Next(watermark)
		if row == nil {
			break
		}
		if err := s.take(row); err != nil {
			return err
		}
	}
	for s.err == nil {
		e, _ := s.histories.Next(watermark)
		if e == nil {
			break
		}
		s.forget(e)
		if err := s.work.Done(); err != nil {
			return err
		}
	}
	return s.failure()
}

// take computes the results of a row and emits the row.
func (s *Stage) take(row *stage.Row) error {
	s.row, s.key, s.keyHash = row, row.Key, nil
	s.held, s.payload, s.sortKey = reusable(s.held), reusable(s.payload), reusable(s.sortKey)
	s.results = s.results[:0]
	s.failures = s.failures[:0]
	s.cause = errkind.Other

	e, _ := s.histories.Open(row.Key)
	if e.Value == nil {
		e.Value = s.newHistory()
	}
	for i := range s.calls {
		c := &s.calls[i]
		if c.Kind == sql.AnalyticExtreme && !c.Aggregate.Text && s.counts(c) {
			s.doubts[i].Extreme(s.remarks, &row.Values[c.Value], row.Key)
		}
		s.results = append(s.results, s.evaluate(c, &e.Value[i]))
	}
	if e.Value.empty() {
		s.histories.Delete(e)
	} else if expires := s.expiry(row.Time); expires != e.Timer() {
		s.histories.SetTimer(e, expires)
	}
	if err := s.failure(); err != nil {
		return err
	}
	if len(s.failures) > 0 {
		s.out.Fail(row, s.cause, strings.Join(s.failures, "; "))
	}
	row.Values = append(row.Values, s.results...)
	return s.out.Row(row)
}

// expiry returns a time after which no call needs the row at the time t.
func (s *Stage) expiry(t windows.Tick) windows.Tick {
	latest := t
	for i := range s.calls {
		if c := &s.calls[i]; c.Kind == sql.AnalyticIsFirst {
			latest = max(latest, intervalEnd(t, c.Edge, c.Duration))
		} else {
			// Keys expire in batches, because each expiry costs a commit while the input is silent.
			batch := windows.Tick(1) << bits.Len64(uint64(c.Duration/16))
			latest = max(latest, (t+c.Duration)|(batch-1))
		}
	}
	return latest
}

// forget deletes the history of a key, and its chunks.
func (s *Stage) forget(e *rowstore.Entry[history]) {
	s.key, s.keyHash = e.Key(), nil
	for _, t := range e.Value {
		for i := range t.queues {
			q := &t.queues[i]
			for ; q.low < q.high && s.err == nil; q.low++ {
				s.takeChunk(q, q.low)
			}
		}
	}
	s.histories.Delete(e)
}

// hold returns a copy of b that is valid until the next row.
func (s *Stage) hold(b []byte) []byte {
	s.held = append(s.held, b...)
	return s.held[len(s.held)-len(b):]
}

// decode returns the value of an entry. The value stays valid when the entry's queue changes.
func (s *Stage) decode(payload []byte) windows.Value {
	v, _, err := rowstore.DecodeValue(s.hold(payload))
	if err != nil {
		s.damaged("a value is malformed")
	}
	return v
}

// fail notes a problem of one call with the current row. The row is still emitted, and all of its
// problems make one dead letter.
func (s *Stage) fail(c *sql.AnalyticCall, err error) {
	s.failures = append(s.failures, c.Text+": "+err.Error())
	s.cause = cmp.Or(s.cause, errkind.Of(err))
}

func (s *Stage) damaged(what string) {
	if s.err == nil {
		s.err = fmt.Errorf("cannot read the history of analytic functions: %s; %w", what, windows.ErrState)
	}
}

// failure returns the error that has made the stage unusable. An error of the storage comes first,
// because it makes the state look damaged.
func (s *Stage) failure() error {
	return cmp.Or(s.waiting.Err(), s.histories.Err(), s.chunks.Err(), s.err)
}

// Due implements [stage.Stage].
func (s *Stage) Due(watermark windows.Tick) bool {
	return s.waiting.Oldest() < watermark || s.histories.Due(watermark)
}

// Save implements [stage.Stage].
func (s *Stage) Save(b windows.Batch) error {
	return cmp.Or(s.waiting.Save(b), s.histories.Save(b), s.chunks.Save(b), s.err)
}

// Load implements [stage.Stage].
func (s *Stage) Load(from windows.State) error {
	return cmp.Or(s.waiting.Load(from), s.histories.Load(from), s.chunks.Load(from))
}

// Release implements [stage.Stage].
func (s *Stage) Release() {
	s.waiting.Release()
	s.histories.Release()
	s.chunks.Release()
}

// Size implements [stage.Stage]. Its entries are the waiting rows, the keys and the chunks.
func (s *Stage) Size() stage.Size {
	size := stage.Size{Keys: int64(s.histories.Len())}
	for _, part := range [...]stage.Size{s.waiting.Size(), s.histories.Size(), s.chunks.Size()} {
		size.Entries += part.Entries
		size.Memory += part.Memory
		size.Spilled += part.Spilled
	}
	return size
}
