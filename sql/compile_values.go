package sql

import (
	"strings"

	"github.com/gemello/gemello/windows"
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

// valueAggregates are the names of these functions, with the fewest and the most arguments.
var valueAggregates = map[string][2]int{
	"PERCENTILE_CONT": {1, 1}, "PERCENTILE_DISC": {1, 1}, "APPROX_COUNT_DISTINCT": {1, 1}, "APPROX_PERCENTILE": {2, 2},
	"COLLECT": {0, 1}, "COLLECTTOP": {1, 2}, "TOPONE": {0, 1},
	"FIRST": {1, 1}, "LASTVALUE": {1, 1}, "STRING_AGG": {2, 2},
	"TIME_AVG": {1, 1}, "TIME_WHEN": {1, 1}, "INCREASE": {1, 1},
}

// aggregates reports whether a function has all records of a group for its argument.
func aggregates(x *call) bool {
	if _, ok := aggregateOf(x.name); ok || isUserAggregate(x.name) {
		return true
	}
	_, ok := valueAggregates[strings.ToUpper(x.name)]
	return ok && !x.over.analytic()
}

// analytic reports whether OVER makes a function of the records before the one at hand.
func (o *overClause) analytic() bool {
	return o != nil && (len(o.partition) > 0 || o.limit != nil || o.when != nil)
}

// impliesRecord reports whether a call is about the whole record, which it need not name.
func impliesRecord(x *call) bool {
	switch strings.ToUpper(x.name) {
	case "COLLECT", "TOPONE":
		return len(x.args) == 0 && !x.star
	case "COLLECTTOP":
		return len(x.args) == 1
	}
	return false
}

// isRecord reports whether x is the record of the source.
func isRecord(x expr) bool {
	r, ok := x.(*columnRef)
	return ok && r.own && r.apply == 0 && len(r.path) == 0
}

// place says that an aggregate can stand where x does.
func (c *compiler) place(x *call, name string) error {
	switch {
	case c.inside && c.stepColumns[x] != "" && !c.o.Finite:
		return errorAt(x.Pos, "", "the query that reads this step aggregates the result of %s again, but has no window; add GROUP BY with a window there, "+orPast, name)
	case c.inside:
		return errorAt(x.Pos, "", "the aggregate %s cannot be used inside another aggregate; compute it in an earlier step", name)
	case !c.windowed && c.o.Finite:
		return errorAt(x.Pos, "", "the aggregate %s is allowed only in SELECT, HAVING and ORDER BY", name)
	case !c.windowed:
		return errorAt(x.Pos, "", "the aggregate %s is allowed only in SELECT and HAVING of a query that groups by a window, as in GROUP BY TumblingWindow(minute, 1); for a total of past records, use 'gemello sql'", name)
	}
	return nil
}

func (c *compiler) valueAggregate(x *call, name string) (code, error) {
	if err := c.place(x, name); err != nil {
		return code{}, err
	}
	n := valueAggregates[name]
	if err := checkArgs(x, name, n[0], n[1]); err != nil {
		return code{}, err
	}
	if x.star || x.distinct {
		return code{}, errorAt(x.Pos, "", "* and DISTINCT are allowed only as arguments of COUNT")
	}
	ordered := name == "COLLECTTOP" || name == "TOPONE" || strings.HasPrefix(name, "PERCENTILE")
	switch {
	case ordered && (x.over == nil || len(x.over.order) == 0):
		return code{}, errorAt(x.Pos, name+"(…) OVER (ORDER BY …)", "%s requires a sort order", name)
	case !ordered && x.over != nil && !(x.over.within && (name == "COLLECT" || name == "STRING_AGG")):
		return code{}, errorAt(x.over.pos, "", "%s does not take an OVER clause; remove it", name)
	}
	if kind, ok := heldAggregates[name]; ok && (c.holds || needsHold(kind)) {
		return c.heldAggregate(x, kind)
	}
	switch name {
	case "APPROX_COUNT_DISTINCT":
		return c.single(x, x.args[0], windows.Aggregate{Kind: windows.ApproxDistinct})
	case "APPROX_PERCENTILE":
		share, err := shareOf(x.args[1], name)
		if err != nil {
			return code{}, err
		}
		return c.single(x, x.args[0], windows.Aggregate{Kind: windows.ApproxPercentile, Share: share})
	case "PERCENTILE_CONT", "PERCENTILE_DISC":
		return c.percentile(x, name)
	}
	return c.list(x, name)
}

func (c *compiler) percentile(x *call, name string) (code, error) {
	share, err := shareOf(x.args[0], name)
	if err != nil {
		return code{}, err
	}
	if len(x.over.order) > 1 {
		return code{}, errorAt(x.over.order[1].x.position(), "", "%s takes only one ORDER BY expression", name)
	}
	by := x.over.order[0]
	a := windows.Aggregate{Kind: windows.PercentileCont, Share: share, Desc: by.desc}
	if name == "PERCENTILE_DISC" {
		a.Kind = windows.PercentileDisc
	}
	return c.single(x, by.x, a)
}

// shareOf reads which percentile is meant.
func shareOf(x expr, name string) (float64, error) {
	if l, ok := x.(*literal); ok && isNumber(&l.value) {
		if share := asFloat(&l.value); share >= 0 && share <= 1 {
			return share, nil
		}
	}
	return 0, errorAt(x.position(), "a number from 0 to 1, such as 0.95", "%s cannot compute the percentile %s", name, printExpr(x))
}

// single compiles an aggregate of one expression.
func (c *compiler) single(x *call, of expr, a windows.Aggregate) (code, error) {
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
	return numberText(&v)
}
