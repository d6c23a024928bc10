package keyed

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowstore"
	"github.com/gemello/gemello/windows/stage"
)

// Sliding computes sliding windows (semantics 4.4): for each key, the window (t - size, t] at
// every instant t at which a row enters or leaves it.
//
// # Two stacks
//
// Each key has a queue with one partial aggregate for each instant that has rows. Time is cut into
// blocks of the window's size, so a window covers the end of one block and the start of the next.
//
//  1. While a block lasts, its instants are appended to the queue and merged into a running total.
//  2. When the next block begins, each partial is merged with all later ones, from the newest to
//     the oldest, and the total starts anew.
//  3. A window is the oldest partial, if that is from the previous block, merged with the total.
//
// Every row therefore costs a constant number of merges. With a size of 10:
//
//	time  row  queue      total  window
//	4     a    a          a      a
//	8     b    a b        ab     ab
//	12    c    ab b c     c      ab + c
//	14         b c        c      b + c
//	18         c          c      c
//
// The usual queue of two stacks turns over when its front is empty, and a running sum would subtract
// what leaves. With either, the rounding of floats would depend on rows that have left long ago,
// and a rebuild could not repeat it.
//
// # A key with many rows
//
// The queue is cut into runs. A key holds only the first and the last run. The others are entries
// of a second map, so they are saved once or twice and can be spilled like any other entry.
type Sliding struct {
	driver[slide]
	size   windows.Tick
	runs   *rowstore.Map[run]
	runKey []byte // buffer
}

// runLength is the number of instants in a full run.
const runLength = 32

// run is a stretch of a key's queue.
type run struct {
	times    []windows.Tick
	partials windows.Partials
}

func (r *run) bytes() int { return cap(r.times)*8 + r.partials.Bytes() }

// slide is the state of one key. Its queue consists of head from the index left on, the runs
// numbered from firstRun to endRun-1, and tail.
type slide struct {
	head, tail       run
	left             int
	firstRun, endRun uint64

	blockEnd windows.Tick
	total    windows.Partials // of the current block: one partial, or none
	// sets are not saved unless they are full. Nil means that they must be built from the queue.
	sets *windows.ValueSets
}

func (v *slide) bytes() int {
	n := v.head.bytes() + v.tail.bytes() + v.total.Bytes()
	if v.sets != nil {
		n += v.sets.Bytes()
	}
	return n
}

// NewSliding returns a stage without state.
func NewSliding(size windows.Tick, o Options) stage.Stage {
	s := &Sliding{size: size}
	s.driver = newDriver(o, windows.NewSlidingAggregator(o.Aggregates), rowstore.Codec[slide]{
		Append: s.append, Decode: s.decode, Size: (*slide).bytes,
	})
	s.take, s.fire = s.add, s.change
	s.runs = rowstore.NewMap(o.Storage.Part(partRuns), rowstore.Codec[run]{
		Append: func(dst []byte, r *run) []byte { return s.appendRun(append(dst, formatVersion), r, 0) },
		Decode: func(b []byte, r *run) error {
			d := newDecoder(b)
			s.readRun(d, r)
			d.bad = d.bad || len(r.times) == 0
			return d.end()
		},
		Size: (*run).bytes,
	})
	return s
}

// add puts a row into the partial of its instant. The key's timer emits the window once all rows of
// that instant are in.
func (s *Sliding) add(row *stage.Row) error {
	e, created := s.keys.Open(row.Key)
	v := &e.Value
	if created {
		v.blockEnd = roundUp(row.Time, 0, s.size)
	}
	if n := len(v.tail.times); n == 0 || v.tail.times[n-1] != row.Time {
		if err := s.turn(e, row.Time); err != nil {
			return err
		}
		if n == runLength {
			stored, _ := s.runs.Open(s.keyOfRun(e, v.endRun))
			stored.Value, v.tail = v.tail, run{}
			v.endRun++
		}
		v.tail.times = append(v.tail.times, row.Time)
		s.agg.Push(&v.tail.partials)
		s.keys.SetTimer(e, row.Time)
	}
	s.agg.Add(&v.tail.partials, len(v.tail.times)-1, row.KeyFloats, row.Values)
	return s.runs.Err()
}

func (s *Sliding) keyOfRun(e *rowstore.Entry[slide], number uint64) []byte {
	s.runKey = binary.BigEndian.AppendUint64(append(s.runKey[:0], e.Key()...), number)
	return s.runKey
}

// found returns an error if a run could not be read.
func (s *Sliding) found(r *rowstore.Entry[run]) error {
	if err := s.runs.Err(); err != nil || r != nil {
		return err
	}
	return fmt.Errorf("a part of a sliding window's stored state is missing; %w", windows.ErrState)
}

// turn begins a new block if t lies beyond the current one. The instants of the block before have
// all left by then.
func (s *Sliding) turn(e *rowstore.Entry[slide], t windows.Tick) error {
	v := &e.Value
	if t <= v.blockEnd {
		return nil
	}
	v.blockEnd += s.size
	v.total.Reset()
	if v.sets != nil && v.sets.Full() {
		v.sets = nil // another try, so that being full does not depend on old rows
	}
	var later run // a copy, because the map may evict the run
	mergeBackwards := func(r *run, from int) {
		last := len(r.times) - 1
		if last < from {
			return
		}
		if len(later.times) > 0 {
			s.agg.Merge(&r.partials, last, &later.partials, 0)
		}
		for i := last - 1; i >= from; i-- {
			s.agg.Merge(&r.partials, i, &r.partials, i+1)
		}
		later = *r
	}
	mergeBackwards(&v.tail, 0)
	for n := v.endRun; n > v.firstRun; n-- {
		stored := s.runs.Get(s.keyOfRun(e, n-1))
		if err := s.found(stored); err != nil {
			return err
		}
		mergeBackwards(&stored.Value, 0)
	}
	mergeBackwards(&v.head, v.left)
	return nil
}

// refill makes head the first run that has instants, and reports whether there is one.
func (s *Sliding) refill(e *rowstore.Entry[slide]) (bool, error) {
	v := &e.Value
	switch {
	case v.left < len(v.head.times):
		return true, nil
	case v.firstRun < v.endRun:
		stored := s.runs.Get(s.keyOfRun(e, v.firstRun))
		if err := s.found(stored); err != nil {
			return false, err
		}
		v.head = stored.Value
		s.runs.Delete(stored)
		v.firstRun++
	default:
		v.head, v.tail = v.tail, v.head
		v.tail.times = v.tail.times[:0]
		v.tail.partials.Reset()
	}
	v.left = 0
	return len(v.head.times) > 0, nil
}

// change emits the window of a key at an instant at which rows enter, leave, or both.
func (s *Sliding) change(e *rowstore.Entry[slide], t windows.Tick) error {
	v := &e.Value
	if err := s.turn(e, t); err != nil {
		return err
	}
	if v.left < len(v.head.times) && v.head.times[v.left] <= t-s.size {
		if v.sets != nil {
			s.agg.Leave(v.sets, &v.head.partials, v.left)
		}
		v.left++
	}
	if i := len(v.tail.times) - 1; i >= 0 && v.tail.times[i] == t {
		s.agg.Seal(&v.tail.partials, i)
		if s.agg.Len(&v.total) == 0 {
			s.agg.Push(&v.total)
		}
		s.agg.Merge(&v.total, 0, &v.tail.partials, i)
		if v.sets != nil {
			s.agg.Enter(v.sets, &v.tail.partials, i)
		}
	}
	if more, err := s.refill(e); err != nil || !more {
		s.keys.Delete(e)
		return err
	}
	if v.sets == nil && s.agg.NeedsValueSets() {
		if err := s.buildSets(e); err != nil {
			return err
		}
	}
	oldest := v.head.times[v.left]
	s.keys.SetTimer(e, oldest+s.size)
	var front, back *windows.Partials
	if oldest <= v.blockEnd-s.size {
		front = &v.head.partials
	}
	if s.agg.Len(&v.total) > 0 {
		back = &v.total
	}
	s.agg.FinishMerged(&s.result, front, v.left, back, v.sets)
	return s.emit(e.Key(), t-s.size, t)
}

func (s *Sliding) buildSets(e *rowstore.Entry[slide]) error {
	v := &e.Value
	v.sets = s.agg.NewValueSets()
	enter := func(r *run, from int) {
		for i := from; i < len(r.times); i++ {
			s.agg.Enter(v.sets, &r.partials, i)
		}
	}
	enter(&v.head, v.left)
	for n := v.firstRun; n < v.endRun && !v.sets.Full(); n++ {
		stored := s.runs.Peek(s.keyOfRun(e, n))
		if err := s.found(stored); err != nil {
			return err
		}
		enter(&stored.Value, 0)
	}
	enter(&v.tail, 0)
	return nil
}

// Save implements stage.Stage.
func (s *Sliding) Save(b windows.Batch) error { return errors.Join(s.driver.Save(b), s.runs.Save(b)) }

// Load implements stage.Stage.
func (s *Sliding) Load(st windows.State) error {
	return errors.Join(s.driver.Load(st), s.runs.Load(st))
}

// Release implements stage.Stage.
func (s *Sliding) Release() {
	s.driver.Release()
	s.runs.Release()
}

// Size implements stage.Stage.
func (s *Sliding) Size() stage.Size { return plus(s.driver.Size(), s.runs.Size()) }

// Explain implements stage.Explainer.
func (s *Sliding) Explain(key []byte) (stage.Pending, bool, error) {
	next, what := rowstore.Never, "leaves"
	if key == nil {
		next = s.keys.Earliest()
	} else if e := s.keys.Peek(key); e != nil {
		next = e.Timer()
	}
	if times := s.waitingTimes(func(of []byte) bool { return key == nil || bytes.Equal(of, key) }); len(times) > 0 && times[0] <= next {
		next, what = times[0], "enters"
	}
	text := fmt.Sprintf("The sliding window changes next at %s, when a record %s it. Each change gives a row, unless the window becomes empty.", next, what)
	return stage.Pending{Time: next, Text: text}, next != rowstore.Never, s.err()
}
