package relation

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
	"github.com/gemello/gemello/windows/remark"
)

// Over computes the window functions of rows that come sorted by partition and order.
//
// # Steps
//
//  1. Add appends the row to those that are waiting.
//  2. The oldest waiting row is emitted once each function has seen a row beyond that row's frame, or the
//     partition has ended. Both ends of a frame only move forward.
//  3. The rows before all frames are dropped. A running total thus keeps no rows, and a moving average only
//     those of its frame. Only a frame that ends with its partition keeps the whole partition.
//
// Why not compute each frame from its rows: a moving average over an hour of readings would cost an hour of
// readings for each row. See [frameTotal].
type Over struct {
	account
	plan      *sql.Over
	host      Host
	calls     []overCall
	hasRanges bool // a frame goes by the ORDER BY value

	// rows has the rows of the current partition from the number first on. next is the row to emit.
	rows        []overRow
	first, next int
	newest      overRow // without its values

	previous []windows.Value   // the newest row
	spare    [][]windows.Value // the memory of some dropped rows
	dropped  int               // elements at the start of rows that have been freed
	keys     [2][]byte
}

// maxSpareRows is small, because those rows do not count against the budget.
const maxSpareRows = 2

type overRow struct {
	values []windows.Value
	bytes  int64
	// Rows that ORDER BY does not tell apart are peers. peers counts the groups of peers before the row, and
	// rank the rows before the row's group.
	peers, rank int
	// position is the ORDER BY value in ascending order, or NaN if that is no number or time. unit is the
	// position of one second or of the number 1.
	position, unit float64
}

// overCall is a function with its frame, which is the rows from lo up to and excluding hi.
type overCall struct {
	*sql.OverCall
	lo, hi int
	total  *frameTotal   // of an aggregate
	oldest windows.Value // the value of the partition's first row
}

// NewOver returns the operator of a plan.
func NewOver(plan *sql.Over, host Host) *Over {
	o := &Over{plan: plan, host: host, account: account{budget: host.Budget, full: FullError{
		"the rows in the frames of its window functions", "end the frames at CURRENT ROW, use smaller partitions, or compute totals with GROUP BY and join them",
	}}}
	for i := range plan.Calls {
		c := overCall{OverCall: &plan.Calls[i]}
		if c.Function == sql.OverAggregate {
			c.total = newFrameTotal(c.Aggregate)
		}
		o.calls, o.hasRanges = append(o.calls, c), o.hasRanges || c.Frame.Range
	}
	return o
}

// differs reports whether some columns of a row differ from those of the previous row.
func (o *Over) differs(row []windows.Value, columns []int) bool {
	if o.previous == nil {
		return true
	}
	for _, column := range columns {
		order, ok := windows.Compare(&row[column], &o.previous[column])
		if !ok {
			o.keys[0], o.keys[1] = windows.AppendTuple(o.keys[0][:0], row[column]), windows.AppendTuple(o.keys[1][:0], o.previous[column])
			order = bytes.Compare(o.keys[0], o.keys[1])
		}
		if order != 0 {
			return true
		}
	}
	return false
}

// keep is the function of that name, without an allocation for the usual row.
func (o *Over) keep(row []windows.Value) (kept []windows.Value, size int64) {
	if len(o.spare) == 0 {
		return keep(row, len(o.calls))
	}
	kept, o.spare = o.spare[len(o.spare)-1], o.spare[:len(o.spare)-1]
	size = rowBytes + int64(len(o.calls))*valueBytes
	for i := range row {
		if text := row[i].Str(); text != "" && text == kept[i].Str() {
			size += valueBytes + int64(len(text))
		} else {
			kept[i] = clone(&row[i], &size)
		}
	}
	return kept, size
}

func (o *Over) end() int           { return o.first + len(o.rows) - o.dropped }
func (o *Over) row(i int) *overRow { return &o.rows[i-o.first+o.dropped] }

// Add takes the next row.
func (o *Over) Add(values []windows.Value) error {
	if o.differs(values, o.plan.Partition) {
		if err := o.Finish(); err != nil {
			return err
		}
	}
	if o.differs(values, o.plan.Order) && o.end() > 0 {
		o.newest.peers, o.newest.rank = o.newest.peers+1, o.end()
	}
	r := o.newest
	r.values, r.bytes = o.keep(values)
	o.previous = r.values
	r.position, r.unit = math.NaN(), 1
	if o.hasRanges && len(o.plan.Order) == 1 {
		v := windows.Ordering(&values[o.plan.Order[0]])
		if r.position = numberOf(&v); v.Kind() == windows.Datetime {
			r.position, r.unit = float64(v.Datetime()), float64(windows.Second)
		}
		if o.plan.Descending {
			r.position = -r.position
		}
	}
	o.rows = append(o.rows, r)
	if err := o.take(r.bytes); err != nil {
		return err
	}
	return o.emit(false)
}

// Finish ends the current partition, and emits its remaining rows.
func (o *Over) Finish() error {
	err := o.emit(true)
	o.Release()
	clear(o.rows)
	o.dropped = 0
	o.rows, o.first, o.next, o.newest = o.rows[:0], 0, 0, overRow{}
	for i := range o.calls {
		c := &o.calls[i]
		if c.lo, c.hi = 0, 0; c.total != nil {
			c.total.reset(0)
		}
	}
	return err
}

// emit emits the rows whose frames are complete.
func (o *Over) emit(ended bool) error {
	for o.next < o.end() {
		for i := range o.calls {
			if !o.advance(&o.calls[i]) && !ended {
				return nil
			}
		}
		row := o.row(o.next).values
		for i := range o.calls {
			row = append(row, o.value(&o.calls[i]))
		}
		if err := o.host.Emit(row); err != nil {
			return err
		}
		o.next++
		o.drop()
	}
	return nil
}

// compare is negative if the row j comes before the place at a distance from the row to emit, and positive after it.
func (o *Over) compare(j int, f *syntax.Frame, distance float64) float64 {
	if !f.Range || math.IsInf(distance, 0) {
		return float64(j-o.next) - distance
	}
	return float64(o.compareValues(j, distance))
}

func (o *Over) compareValues(j int, distance float64) int {
	other, current := o.row(j), o.row(o.next)
	if distance == 0 || math.IsNaN(other.position) || math.IsNaN(current.position) || other.unit != current.unit {
		return cmp.Compare(other.peers, current.peers)
	}
	return cmp.Compare(other.position, current.position+distance*current.unit)
}

func hasFrame(f sql.OverFunction) bool {
	return f != sql.OverRowNumber && f != sql.OverRank && f != sql.OverDenseRank
}

// advance moves the frame of a function to the row to emit, and reports whether the frame is known to be complete.
func (o *Over) advance(c *overCall) bool {
	if !hasFrame(c.Function) {
		return true
	}
	for ; c.hi < o.end() && o.compare(c.hi, &c.Frame, c.Frame.End) <= 0; c.hi++ {
		v := o.argument(c, c.hi)
		if c.hi == 0 {
			c.oldest = v
		}
		if c.total != nil && !c.total.push(v) {
			o.host.Reject(remark.Event{Kind: remark.NotANumber, Text: c.Text, Value: v})
		}
	}
	for c.lo < c.hi && o.compare(c.lo, &c.Frame, c.Frame.Start) < 0 {
		c.lo++
	}
	return c.hi < o.end()
}

func (o *Over) argument(c *overCall, i int) (v windows.Value) {
	if c.Value != sql.NoColumn {
		v = o.row(i).values[c.Value]
	}
	return v
}

// value returns the result of a function for the row to emit.
func (o *Over) value(c *overCall) (v windows.Value) {
	row := o.row(o.next)
	switch c.Function {
	case sql.OverRowNumber:
		return windows.BigintOf(int64(o.next + 1))
	case sql.OverRank:
		return windows.BigintOf(int64(row.rank + 1))
	case sql.OverDenseRank:
		return windows.BigintOf(int64(row.peers + 1))
	case sql.OverPercentRank:
		return windows.FloatOf(float64(row.rank) / float64(max(c.hi-1, 1)))
	case sql.OverNtile:
		return windows.BigintOf(tile(int64(o.next), int64(c.hi), c.Tiles))
	case sql.OverAggregate:
		v, err := c.total.result(c.lo, c.hi, func(i int) windows.Value { return o.argument(c, i) })
		if err != nil {
			o.host.Reject(remark.Event{Kind: remark.Failed, Cause: errkind.Of(err), Text: fmt.Sprintf("%s: %v", c.Text, err)})
		}
		return v
	}
	switch {
	case c.lo == c.hi && c.Default != sql.NoColumn:
		return row.values[c.Default]
	case c.lo == c.hi:
		return v
	case c.Function == sql.OverLast:
		return o.argument(c, c.hi-1)
	case c.lo == 0:
		return c.oldest
	}
	return o.argument(c, c.lo)
}

// tile returns which of some parts has the i-th of n rows, from 1. The first parts get the remaining rows.
func tile(i, n, parts int64) int64 {
	size, longer := n/parts, n%parts
	if i < longer*(size+1) {
		return i/(size+1) + 1
	}
	return longer + (i-longer*(size+1))/size + 1
}

// drop frees the rows that no function needs any more.
func (o *Over) drop() {
	needed := o.next
	for i := range o.calls {
		if c := &o.calls[i]; hasFrame(c.Function) && math.IsInf(c.Frame.Start, -1) {
			needed = min(needed, c.hi-1)
		} else if hasFrame(c.Function) {
			needed = min(needed, c.lo)
		}
	}
	for ; o.first < needed; o.first++ {
		r := o.row(o.first)
		_ = o.take(-r.bytes) // returning cannot fail
		if len(o.spare) < maxSpareRows {
			o.spare = append(o.spare, r.values)
		}
		r.values = nil
		o.dropped++
	}
	if o.dropped > max(len(o.rows)/2, 64) {
		o.rows, o.dropped = slices.Delete(o.rows, 0, o.dropped), 0
	}
}
