package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// givesRows reports whether a function can only follow APPLY.
func givesRows(name string) bool {
	return syntax.EqualNames(name, "GetArrayElements") || syntax.EqualNames(name, "GetRecordProperties")
}

// functionName gives the one spelling of a function's name.
func functionName(name string) string {
	if k, ok := syntax.AggregateOf(name); ok {
		return k.String()
	}
	if f := functionOf(name); f != nil {
		return f.name
	}
	if strings.HasPrefix(name, "System.") {
		return name
	}
	return strings.ToUpper(name)
}

func (c *compiler) call(x *syntax.Call) (code, error) {
	if syntax.IsUserCall(x.Name) {
		return c.userCall(x)
	}
	if x.Planned > 0 {
		return c.subquery(x)
	}
	if f := c.sessionFunction(x); f != nil {
		return c.callSession(x, f)
	}
	if f := libraryFunction(x); f != nil {
		return c.callLibrary(x, f)
	}
	if x.Name == eachElement || x.Name == severalColumns {
		return code{}, syntax.ErrorAt(x.Pos, "the function after FROM", "a function that returns rows cannot be used in this place")
	}
	if c.o.Finite && isFillingCall(x) {
		return code{}, syntax.ErrorAt(x.Pos, "", "%s cannot be used in this place; write it around an aggregate, as in %[1]s(avg(x)), in a SELECT that groups by time_bucket_gapfill", x.Name)
	}
	name := functionName(x.Name)
	if _, ok := syntax.ValueAggregates[name]; ok && !x.Over.Analytic() {
		return c.valueAggregate(x, name)
	}
	if x.Over != nil || syntax.IsAnalytic(x) {
		return code{}, misplacedAnalytic(x)
	}
	if givesRows(x.Name) {
		return code{}, syntax.ErrorAt(x.Pos, "", "%s returns rows, so it cannot be used in an expression; write CROSS APPLY %[1]s(…) AS name after the source", x.Name)
	}
	if kind, ok := syntax.AggregateOf(name); ok {
		return c.aggregate(x, kind)
	}
	if x.Star || x.Distinct {
		return code{}, syntax.ErrorAt(x.Pos, "", "* and DISTINCT are allowed only as arguments of COUNT")
	}
	switch name {
	case syntax.AtTimeZone:
		return c.atTimeZone(x)
	case "System.Timestamp":
		if x.OfRecord && c.windowed {
			return code{}, notGrouped(x.Pos, "time")
		}
		if !c.windowed {
			c.q.needs |= NeedsArrival
		}
		return code{eval: func(e *Env) windows.Value { return windows.DatetimeOf(e.Timestamp) }, on: c.onTime()}, nil
	case "System.WindowStart", "System.WindowEnd":
		if !c.windowed {
			return code{}, syntax.ErrorAt(x.Pos, "", "%s() is allowed only in SELECT and HAVING of a query that groups by a window", name)
		}
		if name == "System.WindowStart" {
			return code{eval: func(e *Env) windows.Value { return windows.DatetimeOf(e.Start) }, on: onWindow}, nil
		}
		return code{eval: func(e *Env) windows.Value { return windows.DatetimeOf(e.Timestamp) }, on: onWindow}, nil
	case "System.Window":
		return c.windowID(x)
	}
	if strings.EqualFold(x.Name, "GetMetadataPropertyValue") {
		return c.metadata(x)
	}
	if compile := timeCallOf(name); compile != nil {
		return compile(c, x)
	}
	if y := c.sourceRecord(x); y != nil {
		return c.expr(y)
	}
	if code, known, err := c.special(x, name); known {
		return code, err
	}
	f := functionOf(name)
	if f == nil {
		return code{}, c.unknownCall(x)
	}
	if err := syntax.CheckArgs(x, f.name, f.min, f.max); err != nil {
		return code{}, err
	}
	if isGeoFunction(name) && f.eval == nil {
		return c.relation(x, name)
	}
	args, err := c.exprs(x.Args)
	if err != nil {
		return code{}, err
	}
	eval, nulls, numeric := f.eval, f.nulls, f.numeric
	return fold(func(e *Env) windows.Value {
		base := len(e.stack)
		for i := range args {
			v := args[i].eval(e)
			if v.IsNull() && !nulls || !e.read(&v) {
				e.stack = e.stack[:base]
				return windows.Value{}
			}
			if numeric && v.Kind() == windows.String {
				v = e.unquoted(v)
			}
			e.stack = append(e.stack, v)
		}
		v := eval(e, x, e.stack[base:])
		e.stack = e.stack[:base]
		if v.Kind() == windows.String && !e.read(&v) {
			return windows.Value{}
		}
		return v
	}, args...), nil
}

// onTime says what System.Timestamp() changes with.
func (c *compiler) onTime() dependence {
	if c.windowed {
		return onWindow
	}
	return onRow
}

func (c *compiler) aggregate(x *syntax.Call, kind windows.AggregateKind) (code, error) {
	if err := c.place(x, kind.String()); err != nil {
		return code{}, err
	}
	switch {
	case x.Distinct && kind != windows.Count:
		return code{}, syntax.ErrorOf(errkind.NotSupported, x.Pos, "",
			"%v(DISTINCT …) is not supported; only COUNT takes DISTINCT, so group by the value in an earlier step instead", kind)
	case x.Star && kind != windows.Count:
		return code{}, syntax.ErrorAt(x.Pos, "a column or another expression", "%v cannot take * as its argument", kind)
	case !x.Star:
		if err := syntax.CheckArgs(x, kind.String(), 1, 1); err != nil {
			return code{}, err
		}
	}
	all := x.Star
	if !all && kind == windows.Count {
		r, ok := syntax.InPlan(x.Args[0]).(*syntax.ColumnRef)
		all = ok && len(r.Path) == 1 && c.isSource(r.Path[0])
	}
	if all && x.Distinct {
		x = &syntax.Call{Pos: x.Pos, Name: x.Name, Args: []syntax.Expr{&syntax.ColumnRef{Pos: x.Pos, Own: true}}, Distinct: true}
		all = false
	}
	a := windows.Aggregate{Kind: windows.CountAll, Overflow: c.o.Overflow}
	if !all {
		a.Kind = kind
		arg, err := c.argument(x.Args[0])
		if err != nil {
			return code{}, err
		}
		a.Arg = arg
		if kind == windows.Min || kind == windows.Max {
			a.Text = castsToText(x.Args[0])
			c.watchExtreme(x, a)
		}
	}
	if a.Kind != windows.Sum {
		a.Overflow = windows.OverflowNull
	}
	if x.Distinct {
		a.Kind = windows.CountDistinct
	}
	at, err := c.add(x, a)
	return code{eval: func(e *Env) windows.Value { return e.results[at] }, result: at + 1}, err
}

// add returns the index of an aggregate among those of the query.
func (c *compiler) add(x *syntax.Call, a windows.Aggregate) (int, error) {
	at := -1
	for i := range c.q.Aggregates {
		if c.q.Aggregates[i] == a {
			at = i
		}
	}
	if at < 0 {
		if at = len(c.q.Aggregates); at == windows.MaxAggregates {
			c.manyAggregates = true
			return 0, syntax.ErrorAt(x.Pos, "", "the query has more than %d aggregates; split it into several queries", windows.MaxAggregates)
		}
		c.q.Aggregates = append(c.q.Aggregates, a)
	}
	return at, nil
}

// castsToText reports whether the query itself makes text of one of the values.
func castsToText(xs ...syntax.Expr) bool {
	return slices.ContainsFunc(xs, func(x syntax.Expr) bool {
		c, ok := syntax.InPlan(x).(*syntax.CastExpr)
		return ok && c.Kind == windows.String
	})
}

// argument returns the index of an aggregate's argument; equal ones share it.
func (c *compiler) argument(x syntax.Expr) (int, error) {
	spelling := c.folded(x)
	for i, a := range c.q.Args {
		// A record can have both v and V. Stored pipelines keep treating the two as one argument.
		if a.folded == spelling && !c.united && (!c.o.Finite || a.plan == c.planText(x)) {
			return i, nil
		}
	}
	defer func(windowed, inside bool) { c.windowed, c.inside = windowed, inside }(c.windowed, c.inside)
	c.windowed, c.inside = false, true
	v, err := c.recordOr(x)
	if err != nil {
		return 0, err
	}
	c.q.Args = append(c.q.Args, c.expression(x, v))
	return len(c.q.Args) - 1, nil
}

// special compiles functions that need more than the values of their
// arguments.
func (c *compiler) special(x *syntax.Call, name string) (result code, known bool, err error) {
	if !slices.Contains(specialFunctions, name) {
		return code{}, false, nil
	}
	least, most := 2, 2
	switch name {
	case "COALESCE":
		most = -1
	case "IIF", "DATEADD", "DATEDIFF":
		least, most = 3, 3
	}
	if err := syntax.CheckArgs(x, name, least, most); err != nil {
		return code{}, true, err
	}
	switch name {
	case "COALESCE", "ISNULL":
		result, err = c.coalesce(x)
	case "IIF":
		result, err = c.caseExpr(&syntax.CaseExpr{Pos: x.Pos, Whens: []syntax.When{{Cond: x.Args[0], Then: x.Args[1]}}, Other: x.Args[2]})
	case "NULLIF":
		result, err = c.nullif(x)
	case "REGEXMATCH":
		result, err = c.regexmatch(x)
	case "PATINDEX":
		result, err = c.patindex(x)
	default:
		result, err = c.dateFunction(x, name)
	}
	return result, true, err
}

func (c *compiler) coalesce(x *syntax.Call) (code, error) {
	args, err := c.exprs(x.Args)
	if err != nil {
		return code{}, err
	}
	return fold(func(e *Env) windows.Value {
		for i := range args {
			if v := args[i].eval(e); !v.IsNull() {
				return v
			}
		}
		return windows.Value{}
	}, args...), nil
}

func (c *compiler) nullif(x *syntax.Call) (code, error) {
	args, err := c.exprs(x.Args)
	if err != nil {
		return code{}, err
	}
	f, g, asText := args[0].eval, args[1].eval, castsToText(x.Args...)
	return fold(func(e *Env) windows.Value {
		v, w := f(e), g(e)
		if order, ok := e.compare(&v, &w, asText); ok && order == 0 {
			e.Discarded = true
			return windows.Value{}
		}
		return v
	}, args...), nil
}

func (c *compiler) patindex(x *syntax.Call) (code, error) {
	pattern, on, err := c.pattern(x, x.Args[0])
	if err != nil {
		return code{}, err
	}
	v, err := c.expr(x.Args[1])
	f := v.eval
	return fold(func(e *Env) windows.Value {
		p, v := pattern(e), f(e)
		if p == nil || v.IsNull() {
			return windows.Value{}
		}
		s, ok := e.text(x, &v)
		if !ok || !e.spend(2*p.work(s)) {
			return windows.Value{}
		}
		return windows.BigintOf(p.find(s))
	}, v, code{on: on}), err
}
