package keyed

import (
	"cmp"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
	"github.com/gemello/gemello/windows/rowstore"
	"github.com/gemello/gemello/windows/stage"
)

// Options are what all kinds of window need.
type Options struct {
	Aggregates []windows.Aggregate
	// Refused returns the text of the dead letter for a row whose arguments some aggregates, given
	// as a bit set, could not take.
	Refused func(aggregates uint64) string
	Storage stage.Storage
	Output  stage.Output
	// Reorder: see windows.Options.
	Reorder []func(entry []windows.Value) bool
}

// The names of the containers within a stage's storage.
const (
	partWaiting = 'r'
	partKeys    = 'k'
	partRuns    = 'c'
	partSilent  = 's'
	partMeters  = 'm'
	partWindows = 'w'

	formatVersion = 1
)

var errMalformed = errors.New("the stored state of one of the pipeline's open windows is damaged (check the node's disk)")

// driver is what all kinds of window share. It hands rows and timers to them in the order of time.
// A row comes before a timer with the same time, because windows include their end.
type driver[V any] struct {
	opt     Options
	agg     *windows.Aggregator
	waiting *rowstore.Reorder
	keys    *rowstore.Map[V]
	result  windows.Result
	side    int // on which the current row was added

	take func(*stage.Row) error
	fire func(*rowstore.Entry[V], windows.Tick) error
}

func newDriver[V any](o Options, agg *windows.Aggregator, codec rowstore.Codec[V]) driver[V] {
	agg.SetReorder(o.Reorder)
	return driver[V]{
		opt: o, agg: agg,
		waiting: rowstore.NewReorder(o.Storage.Part(partWaiting)),
		keys:    rowstore.NewMap(o.Storage.Part(partKeys), codec),
	}
}

// Add implements stage.Stage.
func (d *driver[V]) Add(side int, row *stage.Row) error {
	// Now rather than when the row is applied, so that the dead letter names the row's own record.
	d.reportRefused(side, row)

	needed := *row
	needed.RecordKey = nil
	d.waiting.Add(side, &needed)
	return d.waiting.Err()
}

func (d *driver[V]) reportRefused(side int, row *stage.Row) {
	if refused := d.agg.Refuses(row.Values); refused != 0 && side != Early {
		d.opt.Output.Fail(row, errkind.Other, d.opt.Refused(refused))
	}
}

// Advance implements stage.Stage.
func (d *driver[V]) Advance(watermark windows.Tick) error {
	for {
		limit := min(d.waiting.Oldest(), watermark)
		for d.keys.Due(limit) {
			if err := d.opt.Storage.Work.Done(); err != nil {
				return err
			}
			if e, at := d.keys.Next(limit); e != nil {
				if err := d.fire(e, at); err != nil {
					return err
				}
			}
		}
		side, row := d.waiting.Next(watermark)
		if row == nil || d.keys.Err() != nil {
			return d.err()
		}
		d.side = side
		d.reorder(row)
		if err := d.take(row); err != nil {
			return err
		}
		if err := d.opt.Storage.Work.Done(); err != nil {
			return err
		}
	}
}

// reorder converts the entries of ordered lists in a row, which may have waited since an earlier release.
func (d *driver[V]) reorder(row *stage.Row) {
	for arg, convert := range d.opt.Reorder {
		if entry := &row.Values[arg]; convert != nil && entry.Kind() == windows.Array {
			convert(entry.Array())
		}
	}
}

// Due implements stage.Stage.
func (d *driver[V]) Due(watermark windows.Tick) bool {
	return d.waiting.Oldest() < watermark || d.keys.Due(watermark)
}

// Save implements stage.Stage.
func (d *driver[V]) Save(b windows.Batch) error {
	return errors.Join(d.waiting.Save(b), d.keys.Save(b))
}

// Load implements stage.Stage.
func (d *driver[V]) Load(s windows.State) error {
	return errors.Join(d.waiting.Load(s), d.keys.Load(s))
}

// Release implements stage.Stage.
func (d *driver[V]) Release() {
	d.waiting.Release()
	d.keys.Release()
}

// Size implements stage.Stage.
func (d *driver[V]) Size() stage.Size { return plus(d.keys.Size(), d.waiting.Size()) }

// plus adds the size of a container whose keys are not those of groups.
func plus(a, b stage.Size) stage.Size {
	return stage.Size{Entries: a.Entries + b.Entries, Keys: a.Keys, Memory: a.Memory + b.Memory, Spilled: a.Spilled + b.Spilled}
}

// emit emits the result whose values the aggregator has set.
func (d *driver[V]) emit(key []byte, start, end windows.Tick) error {
	r := &d.result
	r.Key, r.Start, r.End, r.Last = key, start, end, end
	return d.opt.Output.Result(r)
}

// waitingTimes returns the sorted times of the rows in the reorder buffer whose key matches.
func (d *driver[V]) waitingTimes(matches func(key []byte) bool) (times []windows.Tick) {
	d.waiting.Each(func(_ int, row *stage.Row) bool {
		if matches(row.Key) {
			times = append(times, row.Time)
		}
		return true
	})
	slices.Sort(times)
	return times
}

func (d *driver[V]) err() error { return cmp.Or(d.waiting.Err(), d.keys.Err()) }

// roundUp returns the first time from t on that lies a multiple of step from the origin.
func roundUp(t, origin, step windows.Tick) windows.Tick {
	return t + ((origin-t)%step+step)%step
}

// decoder reads stored state. After a failure, it returns zeros.
type decoder struct {
	b   []byte
	bad bool
}

func newDecoder(b []byte) *decoder {
	d := &decoder{b: b}
	d.bad = d.number() != formatVersion
	return d
}

func (d *decoder) number() uint64 {
	x, n := binary.Uvarint(d.b)
	if d.bad = d.bad || n <= 0; d.bad {
		return 0
	}
	d.b = d.b[n:]
	return x
}

// count reads the number of things that follow, each of which takes at least one byte.
func (d *decoder) count() int {
	n := d.number()
	if d.bad = d.bad || n > uint64(len(d.b)); d.bad {
		return 0
	}
	return int(n)
}

func (d *decoder) time() windows.Tick {
	n := d.number()
	return windows.Tick(n>>1) ^ -windows.Tick(n&1)
}

func (d *decoder) partial(agg *windows.Aggregator, p *windows.Partials) {
	if !d.bad {
		rest, ok := agg.Read(p, d.b)
		d.b, d.bad = rest, !ok
	}
}

// end returns an error unless all bytes have been read without a failure.
func (d *decoder) end() error {
	if d.bad || len(d.b) > 0 {
		return errMalformed
	}
	return nil
}

func appendTime(dst []byte, t windows.Tick) []byte { return binary.AppendVarint(dst, int64(t)) }

func appendCount(dst []byte, n int) []byte { return binary.AppendUvarint(dst, uint64(n)) }
