package keyed

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowstore"
	"github.com/gemello/gemello/windows/stage"
)

// HeldOptions define a [Held].
type HeldOptions struct {
	Options
	Window windows.Window
	// Valid is how long a reading stays valid.
	Valid windows.Tick
	// Labels has a bit for each value of a group's key that does not tell meters apart: see held_meters.go.
	Labels uint64
	// Text returns an aggregate as the user wrote it.
	Text func(aggregate int) string
}

// Held computes tumbling and hopping windows with HOLD (semantics 4.8).
//
// # Steps
//
//  1. Rows are applied in the order of time. For each aggregate over time, a group keeps the last
//     reading and the totals of the current slice: see [series].
//  2. At the end of the slice, the group's timer adds those totals to a windows.Operator as one
//     record, the summary. This repeats for each slice in which the group's last row is valid.
//  3. The operator adds up the summaries of each window. It also gets the rows themselves, for the
//     ordinary aggregates. A summary has NULL for their arguments, so they ignore it.
//
// With windows of 10 and a HOLD of 15, the readings 2 at time 4 and 5 at time 8 give:
//
//	slice    records  value * time  valid time  steps
//	0 to 10  2        2*4 + 5*2     6           3
//	to 20    0        5*10          10          0
//	to 30    0        5*3           3           0
//
// A summary depends only on the rows from Valid before its slice, or from windows.CounterLookback for the steps of a
// [stepRule]. So a rebuild repeats it bit for bit.
//
// Why not add a reading to all windows in which it is valid when it arrives: the next reading
// would have to take most of that back, in up to 10,000 windows.
type Held struct {
	driver[heldGroup]
	window windows.Window
	valid  windows.Tick
	after  windows.Tick // from the last instant of a slice to its end: 0 or 1
	plans  []seriesPlan

	windows *windows.Operator
	finish  func(*windows.Result) error
	// row and summary are the operator's arguments. The query's own come first, then the number of
	// records at the index own, and then the totals of the series.
	row, summary []windows.Value
	own          int

	// silent has the groups whose readings have expired, for the time in remember. It serves
	// to count gaps and to explain rows. No row of a pipeline depends on it, so it is never due, and a
	// rebuild need not restore it.
	silent   *rowstore.Map[heldGroup]
	remember windows.Tick

	labels   uint64
	meters   *rowstore.Map[heldGroup] // empty without labels
	meterKey []byte

	from, to windows.Tick // see Limit
	lo, hi   windows.Tick // the slice that was used last

	// applied is the group of the last call of Apply, unless the watermark has moved since.
	applied *rowstore.Entry[heldGroup]
}

// heldGroup is the state of one key. Its timer is the last instant of its current slice.
type heldGroup struct {
	from    windows.Tick // the time from which the current slice counts
	last    windows.Tick // of the last row
	records int64        // in the current slice
	floats  windows.KeyFloats
	inRange bool // it has had a row that is not Early; queries with such rows never save their state
	series  []series
}

// Early is the side of a row from before the range of a finite query. Such a row provides held
// values and the start of a step, and is not aggregated.
const Early = 1

// longestGap is how long after its expiry a counter's reading is remembered, to report the gap if
// another reading follows.
const longestGap = 100 * windows.Day

// Holder is a [Held] for other packages. The interface keeps them from compiling its generic code again.
type Holder interface {
	stage.Stage
	Limit(from, to windows.Tick)
	Apply(side int, row *stage.Row) error
}

// NewHeld returns a stage without state.
func NewHeld(o HeldOptions) (Holder, error) {
	h := &Held{window: o.Window, valid: o.Valid, labels: o.Labels, from: windows.Unset, to: rowstore.Never}
	codec := rowstore.Codec[heldGroup]{Append: h.appendGroup, Decode: h.decodeGroup, Size: (*heldGroup).bytes}
	h.driver = newDriver(o.Options, windows.NewAggregator(o.Aggregates), codec)
	h.take, h.fire, h.finish = h.add, h.endSlice, h.emitWindow
	h.silent = rowstore.NewMap(o.Storage.Part(partSilent), codec)
	h.meters = rowstore.NewMap(o.Storage.Part(partMeters), codec)
	if o.Window.StartInclusive {
		h.after = 1
	}
	if o.Window.Hop < o.Window.Size {
		h.remember = o.Window.Longest()
	}
	if slices.ContainsFunc(o.Aggregates, func(a windows.Aggregate) bool { return a.Kind == windows.Increase }) {
		h.remember += o.Valid + longestGap
	}
	var err error
	h.windows, err = windows.New(windows.Options{
		Window: o.Window, Aggregates: h.plan(o.Text),
		Prefix: o.Storage.Part(partWindows).Prefix, Scratch: o.Storage.Scratch, Budget: o.Storage.Budget,
	})
	return h, err
}

// plan sets up the series, and returns the operator's aggregates: one in place of each of the
// query's, then the number of records, and then the valid time of each TIME_AVG.
func (h *Held) plan(text func(int) string) []windows.Aggregate {
	for _, a := range h.opt.Aggregates {
		if a.Kind != windows.CountAll && !a.Kind.Held() {
			h.own = max(h.own, a.Arg+1)
		}
	}
	records, args := windows.Aggregate{Kind: windows.Sum, Arg: h.own}, h.own+1
	all := append(slices.Clone(h.opt.Aggregates), records)
	for i, a := range h.opt.Aggregates {
		if a.Kind == windows.CountAll {
			all[i] = records
		}
		if !a.Kind.Held() {
			continue
		}
		p := seriesPlan{kind: a.Kind, text: text(i), unit: a.Unit, arg: a.Arg, total: args, result: i, divisor: len(all)}
		if a.Kind == windows.Increase {
			p.rule = &stepRule{hold: h.valid, largest: a.LargestStep, modulus: a.Modulus, backwards: a.Backwards}
		}

		h.plans = append(h.plans, p)
		all[i] = windows.Aggregate{Kind: windows.Sum, Arg: args}
		args++
		switch a.Kind {
		case windows.LastValue:
			all[i].Kind, all[i].Limit = windows.Lowest, 1
		case windows.TimeAvg:
			all = append(all, windows.Aggregate{Kind: windows.Sum, Arg: args})
			args++
		}
	}
	h.row, h.summary = make([]windows.Value, args), make([]windows.Value, args)
	return all
}

// Limit gives the stage the range of a finite query. The values of [Early] rows count from the
// start of the range, and no value is held past its end.
func (h *Held) Limit(from, to windows.Tick) { h.from, h.to = from, to }

// Apply is Add for a caller that orders the rows itself, which saves the reorder buffer. The rows of each key must be
// in order, and the watermark must be in the row's slice. Keys do not affect each other within a slice, so their rows
// can come one key after the other. The stage must have no scratch space.
func (h *Held) Apply(side int, row *stage.Row) error {
	h.reportRefused(side, row)

	meter := h.meterOf(row)
	if h.applied == nil || !bytes.Equal(h.applied.Key(), row.Key) {
		h.applied = h.groupOf(row)
	}

	h.side = side
	h.addTo(&h.applied.Value, meter, row)
	return h.keys.Err()
}

// beginSlice makes the slice that holds t the current slice of a group.
func (h *Held) beginSlice(e *rowstore.Entry[heldGroup], t windows.Tick) {
	if t <= h.lo || t > h.hi {
		h.lo, h.hi = h.window.Slice(t)
	}
	g := &e.Value
	if g.from = h.lo + h.after; !g.inRange {
		g.from = max(g.from, h.from)
	}
	h.keys.SetTimer(e, h.hi)
}

func (h *Held) add(row *stage.Row) error {
	meter := h.meterOf(row)
	h.addTo(&h.groupOf(row).Value, meter, row)
	return h.meters.Err()
}

func (h *Held) newSeries() []series {
	return slices.Repeat([]series{{at: windows.Unset}}, len(h.plans))
}

// groupOf finds or makes the group of a row.
func (h *Held) groupOf(row *stage.Row) *rowstore.Entry[heldGroup] {
	e, created := h.keys.Open(row.Key)
	g := &e.Value
	if created {
		if old := h.silent.Get(row.Key); old != nil {
			g.series = old.Value.series
			h.silent.Delete(old)
		} else {
			g.series = h.newSeries()
		}
		h.beginSlice(e, row.Time)
	}
	return e
}

// addTo applies a row to its group. The meter is nil unless several groups can share it.
func (h *Held) addTo(g, meter *heldGroup, row *stage.Row) {
	if meter == nil {
		meter = g
	}

	g.last, g.floats = row.Time, row.KeyFloats
	if h.side != Early {
		g.records++
		g.from, g.inRange = min(g.from, row.Time), true
		if h.own > 0 || row.KeyFloats.Any() {
			copy(h.row[:h.own], row.Values)
			h.windows.AddFloats(nil, 0, row.Time, row.Key, row.KeyFloats, h.row)
		}
	}
	for i := range h.plans {
		if p := &h.plans[i]; !row.Values[p.arg].IsNull() {
			h.read(p, g, &g.series[i], &meter.series[i], row)
		}
	}
}

// validFor returns for how long a reading is valid in the group's current slice, up to a time.
func (h *Held) validFor(g *heldGroup, reading, upTo windows.Tick) windows.Tick {
	from := max(reading, g.from)
	return max(min(reading+h.valid, upTo, h.to), from) - from
}

// endSlice adds the summary of a group's slice to the windows.
func (h *Held) endSlice(e *rowstore.Entry[heldGroup], last windows.Tick) error {
	// Earlier windows close first, or a leap of the watermark would pile up the slices of a whole HOLD.
	if err := h.windows.Fire(last, h.finish); err != nil {
		return err
	}
	g, end := &e.Value, last+h.after
	for i := range h.plans {
		if err := h.summarize(&h.plans[i], g, &g.series[i], end); err != nil {
			return err
		}
	}
	if g.records > 0 || h.validFor(g, g.last, end) > 0 {
		h.summary[h.own], g.records = windows.BigintOf(g.records), 0
		h.windows.AddFloats(nil, 0, last, e.Key(), g.floats, h.summary)
	}
	if min(g.last+h.valid, h.to) > last {
		h.beginSlice(e, last+1)
		return nil
	}
	if h.remember > 0 {
		for i := range g.series {
			g.series[i].encoded, g.series[i].counter = nil, nil
		}
		kept, _ := h.silent.Open(e.Key())
		kept.Value = *g
		h.silent.SetTimer(kept, last+h.remember)
	}
	h.keys.Delete(e)
	return nil
}

// emitWindow turns the operator's totals into the query's aggregates.
func (h *Held) emitWindow(totals *windows.Result) error {
	r, n := &h.result, len(h.opt.Aggregates)
	values := append(r.Values[:0], totals.Values[:n]...)
	for i := range h.plans {
		p := &h.plans[i]
		values[p.result] = p.value(totals.Values)
	}
	*r = *totals
	r.Values, r.Records = values, totals.Values[n].Bigint()
	return h.opt.Output.Result(r)
}

// Advance implements stage.Stage.
func (h *Held) Advance(watermark windows.Tick) error {
	h.applied = nil
	if err := h.driver.Advance(watermark); err != nil {
		return err
	}
	if err := cmp.Or(h.forget(h.silent, watermark), h.forget(h.meters, watermark)); err != nil {
		return err
	}
	return h.windows.Fire(watermark, h.finish)
}

// forget deletes the entries whose timers the watermark has passed.
func (h *Held) forget(entries *rowstore.Map[heldGroup], watermark windows.Tick) error {
	for entries.Len() > 0 && entries.Due(watermark) {
		if e, _ := entries.Next(watermark); e != nil {
			entries.Delete(e)
		}
		if err := h.opt.Storage.Work.Done(); err != nil {
			return err
		}
	}
	return entries.Err()
}

// Due implements stage.Stage.
func (h *Held) Due(watermark windows.Tick) bool {
	return h.driver.Due(watermark) || h.windows.Due(watermark)
}

// Save implements stage.Stage.
func (h *Held) Save(b windows.Batch) error {
	return errors.Join(h.driver.Save(b), h.silent.Save(b), h.meters.Save(b), h.windows.Save(b))
}

// Load implements stage.Stage.
func (h *Held) Load(s windows.State) error {
	if err := errors.Join(h.driver.Load(s), h.silent.Load(s), h.meters.Load(s), h.windows.Load(s)); err != nil {
		return err
	}
	return h.moveTimers()
}

// Release implements stage.Stage.
func (h *Held) Release() {
	h.driver.Release()
	h.silent.Release()
	h.meters.Release()
	h.windows.Release()
}

// Rest implements stage.Rester.
func (h *Held) Rest() { h.windows.Rest() }

// Size implements stage.Stage.
func (h *Held) Size() stage.Size {
	silent := plus(h.silent.Size(), h.meters.Size())
	return plus(h.driver.Size(), stage.Size{
		Entries: int64(h.windows.OpenWindows()), Memory: h.windows.StateBytes() + silent.Memory, Spilled: silent.Spilled,
	})
}

// Explain implements stage.Explainer.
func (h *Held) Explain(key []byte) (stage.Pending, bool, error) {
	open := max(h.windows.Passed(), windows.MinTick)
	if key == nil {
		if h.keys.Len() == 0 && h.windows.OpenWindows() == 0 {
			open = h.waiting.Oldest()
		}
		if open == rowstore.Never {
			return stage.Pending{}, false, h.err()
		}
		end := h.window.FirstEnd(open)
		return stage.Pending{Time: end, Text: fmt.Sprintf("The next window ends at %s. Name a key to see how long its last record is held.", end)}, true, h.err()
	}
	times := h.waitingTimes(func(of []byte) bool { return slices.Equal(of, key) })
	if e := cmp.Or(h.keys.Peek(key), h.silent.Peek(key)); e != nil {
		times = slices.Insert(times, 0, e.Value.last)
	}
	err := cmp.Or(h.err(), h.silent.Err())
	for _, t := range times {
		end, last := h.window.FirstEnd(max(t, open)), times[len(times)-1]
		if start := h.window.Start(end); start < t+h.valid {
			text := fmt.Sprintf("The group's next row is for the window from %s to %s. Its last record has the time %s, and HOLD keeps that record valid until %s.",
				start, end, last, last+h.valid)
			return stage.Pending{Time: end, Text: text}, true, err
		}
	}
	return stage.Pending{}, false, err
}
