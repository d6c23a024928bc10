package past

import (
	"encoding/binary"
	"slices"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowstore"
	"github.com/gemello/gemello/windows/stage"
)

// No row has a time before beginning or after ending.
const (
	beginning = windows.MinTick - 2*windows.MaxSpan
	ending    = windows.MaxTick + 2*windows.MaxSpan
)

// graph runs what comes after the leaves of a query: it merges partial aggregates, closes windows, and
// runs joins and analytic functions. It gets its input in the order of time, so its stages hold only what a
// pipeline without any delay would hold.
type graph struct {
	evaluator
	leaves []*node // by their index
	fed    *node   // takes the rows of another stage, in a query without leaves
	// stages are advanced with the watermark, each after those that it reads. The totals, and the stages
	// that read totals, are in last instead, and are advanced only at the end.
	stages, last []*node
	watermark    windows.Tick
	series       *seriesMerger
	budget       *windows.Budget
	unmeasured   int // bytes of input since the stages were measured

	early  bool         // the current row is that of a record from before the range
	oldest windows.Tick // the earliest time of a record in the range that goes to a window with HOLD

	inOrder bool   // the rows of the result need no sorting
	written uint64 // rows of the result
	row     stage.Row
}

func newGraph(r *run) (*graph, error) {
	g := &graph{leaves: make([]*node, len(r.q.leaves)), watermark: beginning, oldest: ending, budget: windows.NewBudget(r.shares.state)}
	g.init(r, r.shares.buffer)
	g.series = newSeriesMerger(g)
	if r.hasStretches() { // there is no other state, so the runs of many files can be merged at once
		g.output.maxBytes = int(r.shares.state / 2)
	}
	roots := slices.DeleteFunc(slices.Clone(r.q.Outputs), func(q *sql.Query) bool { return q.Part() > 0 })
	g.inOrder = !r.q.sorted && len(roots) == 1
	for i, q := range roots {
		if _, err := g.add(q, nil, i); err != nil {
			return nil, err
		}
	}
	return g, nil
}

// add makes the nodes of a plan's tree, whose rows go to a side of the next node. It reports whether the
// tree has a total.
func (g *graph) add(q *sql.Query, next *node, side int) (total bool, err error) {
	first := g.newNode(q, next, side)
	if q.IsFeed() {
		g.fed = first
		return false, nil
	}
	if err := first.open(); err != nil {
		return false, err
	}
	if _, gathers := q.Operator.(sql.Gather); gathers && len(q.Inputs) > 1 {
		g.inOrder = false
	}
	total = q.Total
	for _, part := range q.Parts() {
		n := first
		if part != q { // the parts of a UNION aggregate into the windows of the first part
			n = g.newNode(part, nil, 0)
			n.stage = first.stage
		}
		if part.IsLeaf() {
			g.leaves[slices.Index(g.run.q.leaves, part)] = n
		}
		for _, in := range part.Reads() {
			below, err := g.add(in.Query, n, in.Side)
			if err != nil {
				return false, err
			}
			total = total || below
		}
	}
	if first.stage != nil && total {
		g.last = append(g.last, first)
	} else if first.stage != nil {
		g.stages = append(g.stages, first)
	}
	return total, nil
}

// adopt takes what a worker has made of a part.
func (g *graph) adopt(p *part) error {
	input, output := p.input, p.output
	p.input, p.output = nil, nil
	g.oldest = min(g.oldest, p.oldest)
	g.rejects.merge(&p.rejects)
	if err := g.input.adopt(input...); err != nil {
		return err
	}
	if g.run.cutsOff {
		return g.output.keepFirst(output)
	}
	return g.output.adopt(output...)
}

// drain processes all input before a watermark, and emits the rows that no later row can precede.
func (g *graph) drain(watermark windows.Tick) error {
	limit := appendTime(nil, watermark)
	if err := g.takeBefore(limit); err != nil {
		return err
	}
	if err := g.advance(watermark); err != nil || g.run.q.sorted {
		return err
	}
	return g.output.drain(limit, g.emit)
}

// finish processes the remaining input, closes all windows, and emits the remaining rows.
func (g *graph) finish() error {
	if err := g.takeBefore(nil); err != nil {
		return err
	}
	if err := g.advance(ending); err != nil {
		return err
	}
	for _, n := range g.last {
		if err := n.finish(); err != nil {
			return err
		}
	}
	if g.run.hasStretches() {
		return g.emitStretches()
	}
	return g.output.drain(nil, g.emit)
}

// takeBefore processes the entries before a key, or all entries if the key is nil.
func (g *graph) takeBefore(limit []byte) error {
	if err := g.input.drain(limit, g.take); err != nil {
		return err
	}
	return g.series.flush()
}

// take processes an entry that a leaf has written.
func (g *graph) take(key, value []byte) error {
	if err := g.step(len(value)); err != nil {
		return err
	}
	n, t := g.leaves[leafOf(key)], timeOf(key)
	if g.unmeasured += len(value); g.unmeasured > g.run.shares.buffer/8 {
		if err := g.measure(); err != nil {
			return err
		}
	}

	if plan := g.run.series[leafOf(key)]; plan != nil {
		return g.series.add(n, plan, key, value)
	}
	if err := g.series.flush(); err != nil {
		return err
	}
	if err := g.advance(t); err != nil {
		return err
	}
	if n.q.Window == nil {
		mark, err := rowstore.DecodeRow(value, &g.row)
		if err != nil {
			return errScratch
		}
		g.early = len(mark) > 0
		err = n.pass(&g.row)
		g.early = false
		return err
	}
	// The watermark may be past the first instant of the slice, but never past its last instant.
	if t = max(t, g.watermark); n.q.Total {
		t = groupTime
	}
	group, partial := cutField(value)
	_, err := n.stage.(stage.Direct).Merge(0, t, group, partial)
	return err
}

// takeFed processes a row of another stage.
func (g *graph) takeFed(values []windows.Value) error {
	size := 0
	for i := range values {
		size += len(values[i].Str())
	}
	if err := g.step(size); err != nil {
		return err
	}
	if g.unmeasured += size + 8*len(values); g.unmeasured > g.run.shares.buffer/8 {
		if err := g.measure(); err != nil {
			return err
		}
	}
	g.row.Values, g.row.Offset = values, g.row.Offset+1
	return g.fed.pass(&g.row)
}

// stride is the longest time by which a stage with work gets ahead of the next stage.
const stride = windows.Second

// advance moves the watermark. If it jumped far at once, each stage would have to hold all that the stage
// before it emits, so it moves in strides while any stage has work.
func (g *graph) advance(to windows.Tick) error {
	for g.watermark < to {
		step := to - g.watermark
		if len(g.stages) > 1 && step > stride && g.due(to) {
			quiet := stride
			for 2*quiet < step && !g.due(g.watermark+2*quiet) {
				quiet *= 2
			}
			step = quiet
		}
		g.watermark += step
		for _, n := range g.stages {
			if err := n.stage.Advance(g.watermark); err != nil {
				return err
			}
		}
		if err := g.step(0); err != nil {
			return err
		}
	}
	return nil
}

func (g *graph) due(watermark windows.Tick) bool {
	return slices.ContainsFunc(g.stages, func(n *node) bool { return n.stage.Due(watermark) })
}

// write takes the row of the result that env shows. Rows with the same time are ordered by their root.
func (g *graph) write(n *node, env *sql.Env) error {
	if replay := g.run.o.replay; replay != nil {
		return replay.write(n, env)
	}
	if !g.inOrder {
		g.written++
		g.key = appendTime(n.q.AppendSortKey(g.key[:0], env), env.Timestamp)
		g.key = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint16(g.key, uint16(n.side)), g.written)
	}
	switch {
	case !g.render(n.q, env):
		n.failed(env)
		return nil
	case g.inOrder:
		return g.run.emit(g.text)
	}
	return g.output.add(g.key, g.text)
}

// emit emits a row that has been sorted.
func (g *graph) emit(_, row []byte) error {
	if err := g.pacer.step(len(row)); err != nil {
		return err
	}
	return g.run.emit(row)
}

// step counts a unit of work. It returns an error if the query must end.
func (g *graph) step(bytes int) error {
	if g.budget.Used() > g.budget.Limit() {
		return g.outOfMemory()
	}
	return g.pacer.step(bytes)
}

// measure returns an error if the stages hold too much. They book their memory on the budget when they get
// more groups or rows, but not when the texts in a group grow.
func (g *graph) measure() error {
	g.unmeasured = 0
	var bytes int64
	for _, n := range slices.Concat(g.stages, g.last) {
		bytes += n.stage.Size().Memory
	}
	if bytes > g.budget.Limit() {
		return g.outOfMemory()
	}
	return nil
}

// outOfMemory returns the error for the stage that holds the most.
func (g *graph) outOfMemory() error {
	n := slices.MaxFunc(slices.Concat(g.stages, g.last), func(a, b *node) int { return int(a.stage.Size().Memory - b.stage.Size().Memory) })
	return memoryError(n.q, g.run.o.MaxMemory)
}

// memoryError says why a plan needs too much memory, and what to do.
func memoryError(q *sql.Query, limit int64) error {
	const narrow = ", or narrow the query with WHERE or a shorter time range"
	e := &MemoryError{Limit: limit, Needs: "its groups", Advice: "group by fewer values, add a TumblingWindow or date_trunc to GROUP BY so that groups end sooner" + narrow}
	switch q.Operator.(type) {
	case *sql.Join:
		e.Needs, e.Advice = "the rows of its join", "shorten the time bound in DATEDIFF, select fewer columns"+narrow
		return e
	case *sql.Match:
		e.Needs, e.Advice = "the partial matches of its pattern", "shorten LIMIT DURATION"+narrow
		return e
	case *sql.Analytic:
		e.Needs, e.Advice = "the rows that its analytic functions keep", "shorten LIMIT DURATION"+narrow
		return e
	}
	if !q.Total {
		e.Needs, e.Advice = "its open windows", "group by fewer values, use a shorter window or a longer hop"+narrow
	}
	for i, a := range q.Aggregates {
		switch a.Kind {
		case windows.CountDistinct, windows.PercentileCont, windows.PercentileDisc:
			e.Needs, e.Advice = "the values of "+q.AggregateText(i), "use APPROX_COUNT_DISTINCT or APPROX_PERCENTILE"+narrow
			return e
		case windows.Collect:
			e.Needs, e.Advice = "the values of "+q.AggregateText(i), "collect fewer values with CollectTop"+narrow
		}
	}
	return e
}
