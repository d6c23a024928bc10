package sql

import (
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// Aggregates over the values of a group one by one (windows.Aggregate): percentiles, and lists
// in an order that the query names or in that of time.
//
// Of a list, each record gives an array, by which the lists are ordered:
//
//	CollectTop(2, power) OVER (ORDER BY temp DESC)    [temp in reverse, time, partition, offset, power]
//
// Its last element is what the query gets. Those before it make an order in which no two
// records are equal, so that rows repeat whoever merges them.

// place says that an aggregate can stand where x does.
func (c *compiler) place(x *syntax.Call, name string) error {
	switch {
	case c.inside && c.stepColumns[x] != "" && !c.o.Finite:
		return syntax.ErrorAt(x.Pos, "", "the query that reads this step aggregates the result of %s again, but has no window; add GROUP BY with a window there, "+syntax.OrPast, name)
	case c.inside:
		return syntax.ErrorAt(x.Pos, "", "the aggregate %s cannot be used inside another aggregate; compute it in an earlier step", name)
	case !c.windowed && c.o.Finite:
		return syntax.ErrorAt(x.Pos, "", "the aggregate %s is allowed only in SELECT, HAVING and ORDER BY", name)
	case !c.windowed:
		return syntax.ErrorAt(x.Pos, "", "the aggregate %s is allowed only in SELECT and HAVING of a query that groups by a window, as in GROUP BY TumblingWindow(minute, 1); for a total of past records, use 'gemello sql'", name)
	}
	return nil
}

func (c *compiler) valueAggregate(x *syntax.Call, name string) (code, error) {
	if err := c.place(x, name); err != nil {
		return code{}, err
	}
	n := syntax.ValueAggregates[name]
	if err := syntax.CheckArgs(x, name, n[0], n[1]); err != nil {
		return code{}, err
	}
	if x.Star || x.Distinct {
		return code{}, syntax.ErrorAt(x.Pos, "", "* and DISTINCT are allowed only as arguments of COUNT")
	}
	ordered := name == "COLLECTTOP" || name == "TOPONE" || strings.HasPrefix(name, "PERCENTILE")
	switch {
	case ordered && (x.Over == nil || len(x.Over.Order) == 0):
		return code{}, syntax.ErrorAt(x.Pos, name+"(…) OVER (ORDER BY …)", "%s requires a sort order", name)
	case !ordered && x.Over != nil && !(x.Over.Within && (name == "COLLECT" || name == "STRING_AGG")):
		return code{}, syntax.ErrorAt(x.Over.Pos, "", "%s does not take an OVER clause; remove it", name)
	}
	if kind, ok := heldAggregates[name]; ok && (c.holds || needsHold(kind)) {
		return c.heldAggregate(x, kind)
	}
	switch name {
	case "APPROX_COUNT_DISTINCT":
		return c.single(x, x.Args[0], windows.Aggregate{Kind: windows.ApproxDistinct})
	case "APPROX_PERCENTILE":
		share, err := shareOf(x.Args[1], name)
		if err != nil {
			return code{}, err
		}
		return c.single(x, x.Args[0], windows.Aggregate{Kind: windows.ApproxPercentile, Share: share})
	case "PERCENTILE_CONT", "PERCENTILE_DISC":
		return c.percentile(x, name)
	}
	return c.list(x, name)
}

func (c *compiler) percentile(x *syntax.Call, name string) (code, error) {
	share, err := shareOf(x.Args[0], name)
	if err != nil {
		return code{}, err
	}
	if len(x.Over.Order) > 1 {
		return code{}, syntax.ErrorAt(x.Over.Order[1].X.Position(), "", "%s takes only one ORDER BY expression", name)
	}
	by := x.Over.Order[0]
	a := windows.Aggregate{Kind: windows.PercentileCont, Share: share, Desc: by.Desc}
	if name == "PERCENTILE_DISC" {
		a.Kind = windows.PercentileDisc
	}
	return c.single(x, by.X, a)
}

// shareOf reads which percentile is meant.
func shareOf(x syntax.Expr, name string) (float64, error) {
	if l, ok := x.(*syntax.Literal); ok && isNumber(&l.Value) {
		if share := asFloat(&l.Value); share >= 0 && share <= 1 {
			return share, nil
		}
	}
	return 0, syntax.ErrorOf(errkind.CannotCompute, x.Position(), "a number from 0 to 1, such as 0.95",
		"%s cannot compute the percentile %s", name, syntax.PrintExpr(x))
}

// single compiles an aggregate of one expression.
func (c *compiler) single(x *syntax.Call, of syntax.Expr, a windows.Aggregate) (code, error) {
	arg, err := c.argument(of)
	if err != nil {
		return code{}, err
	}
	a.Arg = arg
	at, err := c.add(x, a)
	return code{eval: func(e *Env) windows.Value { return e.results[at] }, result: at + 1}, err
}

// AggregateText is an aggregate as a user would write it.
func (q *Query) AggregateText(i int) string {
	a := &q.Aggregates[i]
	if a.Kind == windows.CountAll {
		return a.Kind.String()
	}
	arg := q.Args[a.Arg].text
	switch a.Kind {
	case windows.CountDistinct:
		return "COUNT(DISTINCT " + arg + ")"
	case windows.Increase, windows.Integral:
		arg += heldArgumentsText(a)
	case windows.ApproxPercentile:
		return a.Kind.String() + "(" + arg + ", " + shareText(a.Share) + ")"
	case windows.PercentileCont, windows.PercentileDisc:
		text := a.Kind.String() + "(" + shareText(a.Share) + ") OVER (ORDER BY " + arg
		if a.Desc {
			text += " DESC"
		}
		return text + ")"
	case windows.Lowest, windows.Collect:
		return arg // the call itself
	}
	return a.Kind.String() + "(" + arg + ")"
}

// RefusedText is the error message about some aggregates, given as a bit set, that could not take their
// argument.
func (q *Query) RefusedText(set uint64) string {
	var names []string
	argument := ""
	for i, a := range q.Aggregates {
		if set&(1<<i) != 0 {
			names = append(names, q.AggregateText(i))
			argument = q.Args[a.Arg].String()
		}
	}
	return strings.Join(names, ", ") + ": the argument is not a number; to skip such values, write TRY_CAST(" + argument + " AS float)"
}

func shareText(share float64) string {
	v := windows.FloatOf(share)
	return syntax.NumberText(&v)
}
