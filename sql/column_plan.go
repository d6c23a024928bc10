package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// ColumnPlan describes a finite query over records as formulas, which package vectors evaluates over stored
// columns.
//
// The plan never replaces the compiled query. The caller gives that query each record that becomes a row, and
// each record that would cause a remark or an error.
type ColumnPlan struct {
	// Time is the time of a record: TIMESTAMP BY, or else the time by which the range selects.
	Time *Formula
	// Where is nil if all records pass.
	Where *Formula

	// Groups says that Keys and Args describe the query's groups. A query with a long list, such as that of
	// STRING_AGG, has a plan that only filters.
	Groups bool
	Keys   []*Formula
	Args   []Argument

	// Order has the sort keys of a query without groups, and then Time.
	Order []OrderBy
	// Outputs are the columns of a query that has Best or ORDER BY, or that feeds an operator, unless it has a star.
	Outputs []*Formula

	// Duplicates are the keys of DEDUPLICATE BY.
	Duplicates []*Formula
	// Best, unless it is nil, says that later stages drop all rows but the first few with the same Keys.
	Best *Best
}

// Argument is an argument of the aggregates. Either Value or Best is set.
type Argument struct {
	Value *Formula
	Best  *Best
	// Counted says that only COUNT takes the argument, and Extreme that only MIN and MAX take it.
	Counted, Extreme bool
	// Numeric says that an aggregate refuses anything but numbers. Watched says that text causes a remark.
	Numeric, Watched bool
}

// OrderBy is a sort key.
type OrderBy struct {
	Value            *Formula
	Desc, NullsFirst bool
}

// Best says that only the first records of each group matter, as they do for arg_max and DISTINCT ON.
type Best struct {
	Order []OrderBy
	// Ranks is the number of different places in that order that matter.
	Ranks int
	// Values are what the query evaluates for each record. With SkipsNull, a record counts only if they are not NULL.
	Values    []*Formula
	SkipsNull bool
}

// maxBestRanks limits Best.Ranks, because each rank takes a loop over the records.
const maxBestRanks = 32

// ranking says that a sorted query needs only some ranks within each partition. The zero value needs all rows.
type ranking struct {
	partitions int // how many of the sort keys are those of PARTITION BY
	ranks      int
}

// listedArgument is the syntax of an argument that orders the records of a list.
type listedArgument struct {
	value         syntax.Expr
	order         []syntax.Order
	newest, nulls bool
}

// ColumnPlan returns the plan of a query that reads records, or nil if the query has none.
func (q *Query) ColumnPlan() *ColumnPlan { return q.columnPlan }

// ConfirmNumber has the effect on remarks that a number has as an argument of [Query.AppendArgs].
func (q *Query) ConfirmNumber(env *Env, arg int) {
	for _, w := range q.watched {
		if w.arg == arg {
			env.doubt(w.doubtful).Confirm(env.Remarks)
		}
	}
}

// planColumns gives the query that has been compiled its [ColumnPlan].
func (c *compiler) planColumns() {
	q := c.q

	readsColumns := c.o.Finite || c.o.Replay
	isCompiled := !c.checking && len(c.faults.list) == 0 && c.tooComplex == nil
	isLowered := q.Dedup == nil || q.Dedup.Deferred
	needsPayloads := len(q.applies)+len(q.fits)+len(q.functions) > 0
	isPlain := q.IsLeaf() && isLowered && !needsPayloads
	if !readsColumns || !isCompiled || !isPlain {
		return
	}
	if c.formulas >= maxFormulas {
		return
	}
	p := newColumnPlanner(c)
	plan := &ColumnPlan{Time: p.time}
	if q.Where != nil {
		plan.Where = p.formula(q.Where.syntax)
	}
	if q.Window == nil {
		p.planRows(plan)
	} else if q.limits.key == maxKey && !slices.ContainsFunc(q.Aggregates, needsRecords) {
		p.planGroups(plan)
	}
	q.columnPlan, c.formulas = plan, p.formulas
}

// needsRecords reports whether an aggregate must get each record from the compiled query.
func needsRecords(a windows.Aggregate) bool {
	return a.Kind >= windows.Collect || a.Limit > maxBestRanks
}

// planRows plans a query without groups. ColumnPlan.setOrder completes the plan.
func (p *columnPlanner) planRows(plan *ColumnPlan) {
	outputs := p.q.outputs
	for _, out := range outputs {
		if strings.HasPrefix(out.name, sortKeyAlias) {
			plan.Order = append(plan.Order, OrderBy{Value: p.formula(out.expr.syntax)})
		}
	}
	projects := p.ranking.ranks > 0 || len(plan.Order) > 0 || p.carrying
	if projects && !p.q.stars {
		for _, out := range outputs[:len(outputs)-len(plan.Order)] {
			plan.Outputs = append(plan.Outputs, p.formula(out.expr.syntax))
		}
	}
	if p.ranking.ranks > 0 && plan.Outputs != nil {
		plan.Keys, plan.Best = make([]*Formula, p.ranking.partitions), &Best{Ranks: p.ranking.ranks, Values: plan.Outputs}
	}
	plan.Order = append(plan.Order, OrderBy{Value: p.time})

	if d := p.q.Dedup; d != nil {
		for _, key := range d.Keys {
			plan.Duplicates = append(plan.Duplicates, p.formula(key.syntax))
		}
	}
}

// setOrder gives the sort keys their directions, which are known only after the query has been compiled.
func (plan *ColumnPlan) setOrder(keys []syntax.OrderKey) {
	if plan == nil || plan.Order == nil {
		return
	}
	for i, k := range keys {
		plan.Order[i].Desc, plan.Order[i].NullsFirst = k.Desc, k.NullsFirst
	}
	if plan.Best != nil {
		for i := range plan.Keys {
			plan.Keys[i] = plan.Order[i].Value
		}
		plan.Best.Order = plan.Order[len(plan.Keys):len(keys)]
	}
}

func (p *columnPlanner) planGroups(plan *ColumnPlan) {
	plan.Groups = true
	for _, k := range p.q.Keys {
		plan.Keys = append(plan.Keys, p.formula(k.syntax))
	}
	for i, x := range p.q.Args {
		arg := Argument{Counted: true, Extreme: true}
		arg.Watched = slices.ContainsFunc(p.q.watched, func(w watchedArg) bool { return w.arg == i })
		ranks := 0
		for _, a := range p.q.Aggregates {
			if a.Kind == windows.CountAll || a.Arg != i {
				continue
			}
			arg.Counted = arg.Counted && a.Kind == windows.Count
			arg.Extreme = arg.Extreme && (a.Kind == windows.Min || a.Kind == windows.Max)
			arg.Numeric = arg.Numeric || a.Kind.Numeric()
			ranks = max(ranks, a.Limit)
		}
		if x.listed != nil {
			arg.Best = p.best(x.listed, ranks)
		} else {
			arg.Value = p.formula(x.syntax)
		}
		plan.Args = append(plan.Args, arg)
	}
}

// best follows the order of the entries that compiler.listArgument makes.
func (p *columnPlanner) best(list *listedArgument, ranks int) *Best {
	best := &Best{Ranks: ranks, SkipsNull: !list.nulls}
	for _, o := range list.order {
		best.Order = append(best.Order, OrderBy{Value: p.formula(o.X), Desc: o.Desc, NullsFirst: !o.Desc})
	}
	best.Order = append(best.Order, OrderBy{Value: p.formula(syntax.CallOf(p.source.Pos, "System.Timestamp")), Desc: list.newest})
	best.Values = []*Formula{p.formula(list.value)}
	if _, isRecord := list.value.(*syntax.RecordExpr); isRecord && best.Values[0].Loop != LoopRecords {
		best.Values, best.SkipsNull = best.Values[0].Operands, false // only the best records need to be built
	}
	return best
}
