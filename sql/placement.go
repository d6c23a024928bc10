package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
)

// Placement decides where a query needs the shuffle topic. Each node knows the columns whose values
// determine the partition on which its rows are computed. If those columns are among the keys of
// the node that reads the rows, then rows with equal keys are on one partition already.

// noteKeyOutput finds the column of a projection that has the partition key of its records.
func (c *compiler) noteKeyOutput(s *syntax.Select) {
	if s.Input != nil || len(s.Group) > 0 || c.regroups() {
		return
	}
	if i := slices.IndexFunc(s.Items, func(i syntax.SelectItem) bool { return !i.Star && c.isPartitionKey(i.Expr) }); i >= 0 {
		c.q.keyOutput = s.Items[i].Alias
	}
}

// regroups reports whether the query must not rely on the partition key: see [Options.Regroup]. A query
// with a watermark for each key cannot revise rows behind a shuffle.
func (c *compiler) regroups() bool {
	return c.o.Regroup && !c.q.FromDevices && (len(c.q.Over) == 0 || (c.o.RegroupOver && !c.o.Revises))
}

// together reports whether the rows of each group of a window over rows come from one partition.
func (q *Query) together() bool {
	at, ok := q.Input.places()
	return ok && !slices.ContainsFunc(at, func(name string) bool { return q.keyOf(name) == nil })
}

// keyOf returns the group key that is a column of the input, or nil.
func (q *Query) keyOf(column string) *Expr {
	if i := slices.IndexFunc(q.Keys, func(k *Expr) bool { return k.plan == rowPlan(column) }); i >= 0 {
		return q.Keys[i]
	}
	return nil
}

// rowPlan is the plan of a column of the input's rows.
func rowPlan(column string) string { return "row." + syntax.QuoteName(column) }

// inPlace reports whether an operator can run on the partitions that compute its inputs.
func (q *Query) inPlace(singlePartition bool) bool {
	if len(q.Inputs) > 1 && !q.oneTimeline() || slices.ContainsFunc(q.Inputs, Input.followsActor) {
		return false
	}
	if singlePartition || q.KeyColumns == anyKey {
		return true
	}
	var first []int
	for i, in := range q.Inputs {
		names, ok := in.Query.places()
		if !ok {
			return false
		}
		var keys []int
		for _, name := range names {
			keys = append(keys, slices.IndexFunc(in.Query.outputs, func(o output) bool { return o.name == name }))
		}
		if i == 0 {
			first = keys
		}
		if !slices.Equal(keys, first) || slices.ContainsFunc(keys, func(at int) bool { return at >= q.KeyColumns }) {
			return false
		}
	}
	return true
}

// oneTimeline reports whether all inputs of an operator are computed from the records of one source
// without a shuffle, and give each record the same time. One core can then run all of them.
func (q *Query) oneTimeline() bool {
	first := q.First()
	return !slices.ContainsFunc(q.Inputs, func(in Input) bool { return in.Query.Shuffles() }) &&
		!slices.ContainsFunc(q.Leaves(), func(leaf *Query) bool {
			return leaf.Source != first.Source || leaf.FromDevices != first.FromDevices || leaf.TimePlan() != first.TimePlan() || !leaf.Dedup.equal(first.Dedup) ||
				!slices.EqualFunc(leaf.Over, first.Over, func(a, b *Expr) bool { return a.plan == b.plan })
		})
}

// places returns the columns that determine on which partition a row is computed. It reports false
// if the rows do not have all of those columns.
func (q *Query) places() (columns []string, ok bool) {
	selects := func(plan string) bool {
		i := slices.IndexFunc(q.outputs, func(o output) bool { return !o.star && o.expr.plan == plan })
		if i >= 0 {
			columns = append(columns, q.outputs[i].name)
		}
		return i >= 0
	}
	switch {
	case q.Inputs != nil:
		return q.operatorPlaces()
	case q.TwoStages:
		ok = !slices.ContainsFunc(q.Keys, func(k *Expr) bool { return !selects(k.plan) })
		return columns, ok
	case q.Input == nil && q.Window == nil:
		return []string{q.keyOutput}, q.keyOutput != ""
	case q.Input == nil:
		ok = q.partitionKeyAt >= 0 && selects(q.Keys[q.partitionKeyAt].plan)
		return columns, ok
	case q.Window == nil && !q.HasOperator():
		return nil, false // stored pipelines shuffle after an APPLY on the rows of a window
	}
	from, ok := q.Input.places()
	for _, name := range from {
		if q.Window != nil && q.keyOf(name) == nil || !selects(rowPlan(name)) {
			return nil, false
		}
	}
	return columns, ok
}

func (q *Query) operatorPlaces() ([]string, bool) {
	switch {
	case q.KeyColumns == anyKey && (q.Exchange || len(q.Inputs) > 1):
		return nil, false
	case q.Exchange:
		return q.Columns[:q.KeyColumns], true
	}
	return q.Inputs[0].Query.places() // the rows begin with the columns of the first side
}
