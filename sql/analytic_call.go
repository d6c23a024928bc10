package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

const (
	// maxHistory bounds the history size of anomaly detection, since each row reads its history.
	maxHistory = 10_000
	// maxRanks bounds the list of CollectTop with LIMIT DURATION, which needs a queue for each rank.
	maxRanks = 100
)

// analyticName returns the usual spelling of an analytic function.
func analyticName(x *syntax.Call) string {
	names := slices.Concat(syntax.AnalyticFunctions, []string{"TopOne", "CollectTop", "Collect"})
	if i := slices.IndexFunc(names, func(name string) bool { return syntax.EqualNames(name, x.Name) }); i >= 0 {
		return names[i]
	}
	return strings.ToUpper(x.Name)
}

// analyticCall checks a resolved analytic call and returns its plan. column returns the place of an
// expression in the operator's rows.
func (u *compilation) analyticCall(x *syntax.Call, column func(syntax.Expr) int) (AnalyticCall, error) {
	short := *x
	short.Over = nil
	a := AnalyticCall{Text: syntax.Clip(syntax.PrintExpr(&short)), Value: NoColumn, When: NoColumn, Default: NoColumn}
	name, over := analyticName(x), x.Over
	if over == nil {
		over = &syntax.OverClause{Pos: x.Pos}
	}
	if err := checkOperands(x, name); err != nil {
		return a, err
	}
	value, otherwise, err := u.analyticArguments(x, name, &a)
	if err != nil {
		return a, err
	}
	if err := u.analyticOver(x, name, over, &a); err != nil {
		return a, err
	}

	// WHEN often selects the rows on which an argument makes sense, so the others must not fail on it.
	guarded := func(y syntax.Expr) int {
		if over.When != nil && !syntax.IsLeaf(y) {
			y = &syntax.CaseExpr{Pos: y.Position(), Whens: []syntax.When{{Cond: over.When, Then: y}}}
		}
		return column(y)
	}
	if over.When != nil {
		at := over.When.Position()
		a.When = column(&syntax.CaseExpr{Pos: at, Whens: []syntax.When{{Cond: over.When, Then: &syntax.Literal{Pos: at, Value: windows.BitOf(true)}}}})
	}
	if value != nil {
		a.Value = guarded(value)
	}
	if otherwise != nil {
		a.Default = column(otherwise)
	}
	for _, by := range over.Order {
		a.Order = append(a.Order, AnalyticOrder{Column: guarded(by.X), Desc: by.Desc, Text: castsToText(by.X)})
	}
	return a, nil
}

// checkOperands refuses analytic functions and aggregates anywhere inside an analytic call.
func checkOperands(x *syntax.Call, name string) error {
	inner, _ := syntax.FindExpr(x, func(y syntax.Expr) bool {
		f, ok := y.(*syntax.Call)
		return ok && f != x && (syntax.IsAnalytic(f) || syntax.IsAggregate(f))
	}).(*syntax.Call)
	if inner == nil {
		return nil
	}
	return syntax.ErrorAt(inner.Pos, "", "%s cannot be used inside the analytic function %s; compute it in an earlier step", analyticName(inner), name)
}

// analyticArguments sets what follows from the name and the constant arguments of a call. It returns
// the expressions of the value and of the default, which may be nil.
func (u *compilation) analyticArguments(x *syntax.Call, name string, a *AnalyticCall) (value, otherwise syntax.Expr, err error) {
	args := x.Args
	switch {
	case x.Distinct:
		return nil, nil, syntax.ErrorAt(x.Pos, "", "DISTINCT cannot be used with OVER (LIMIT DURATION …); write COUNT(DISTINCT …) with GROUP BY and a window instead")
	case x.Star && name != "COUNT":
		return nil, nil, syntax.ErrorAt(x.Pos, "a column or another expression", "%s cannot take * as its argument", name)
	}
	count := func(least, most int) bool {
		err = syntax.CheckArgs(x, name, least, most)
		return err == nil
	}
	argument := func(i int) syntax.Expr {
		if i < len(args) {
			return args[i]
		}
		return nil
	}
	value = argument(0)
	kind, isAggregate := syntax.AggregateOf(name)
	switch {
	case name == "LAG":
		if a.Kind, a.Count, otherwise = AnalyticLag, 1, argument(2); count(1, 3) && len(args) > 1 {
			a.Count, err = wholeArgument(args[1], "offset", name, 1<<31-1)
		}
	case name == "LAST":
		a.Kind, otherwise = AnalyticLast, argument(1)
		count(1, 2)
	case name == "ISFIRST":
		if a.Kind, value = AnalyticIsFirst, nil; count(2, 2) {
			err = u.interval(x, a)
		}
	case name == "FIRST" || name == "LASTVALUE":
		if a.Kind, a.SkipNulls = AnalyticFirst, true; count(1, 1) && name == "LASTVALUE" {
			a.Kind = AnalyticLast
		}
	case name == "Collect":
		a.Kind, a.SkipNulls = AnalyticCollect, true
		count(0, 1)
	case name == "TopOne":
		a.Kind = AnalyticTopOne
		count(0, 1)
	case name == "CollectTop":
		if a.Kind, value = AnalyticCollectTop, argument(1); count(1, 2) {
			a.Count, err = wholeArgument(args[0], "number of rows", "CollectTop with LIMIT DURATION", maxRanks)
		}
	case name == "AnomalyDetection_SpikeAndDip":
		if a.Kind, a.SkipNulls = AnalyticSpikeAndDip, true; count(4, 4) {
			err = detector(args, name, a)
		}
	case name == "AnomalyDetection_ChangePoint":
		if a.Kind, a.SkipNulls = AnalyticChangePoint, true; count(3, 3) {
			err = detector(args, name, a)
		}
	case x.Star:
		a.Kind, a.Aggregate.Kind, value = AnalyticTotal, windows.CountAll, nil
	case isAggregate:
		a.Kind, a.Aggregate.Kind, a.SkipNulls = AnalyticTotal, kind, true
		if count(1, 1) && (kind == windows.Min || kind == windows.Max) {
			a.Kind, a.Aggregate.Text = AnalyticExtreme, castsToText(value)
		} else if kind == windows.Sum {
			a.Aggregate.Overflow = u.o.Overflow
		}
	default:
		err = syntax.ErrorAt(x.Pos, "", "%s cannot be used with PARTITION BY, LIMIT DURATION or WHEN; use it with GROUP BY and a window instead", name)
	}
	return value, otherwise, err
}

// wholeArgument reads an argument that must be an integer from 1 to most.
func wholeArgument(x syntax.Expr, what, function string, most int64) (int64, error) {
	if l, ok := x.(*syntax.Literal); ok && l.Value.Kind() == windows.Bigint && l.Value.Bigint() >= 1 && l.Value.Bigint() <= most {
		return l.Value.Bigint(), nil
	}
	return 0, syntax.ErrorAt(x.Position(), "an integer from 1 to "+decimal(int(most)), "the %s of %s cannot be %s", what, function, syntax.Clip(syntax.PrintExpr(x)))
}

// interval reads the arguments of ISFIRST, whose intervals are aligned like tumbling windows.
func (u *compilation) interval(x *syntax.Call, a *AnalyticCall) (err error) {
	length := syntax.Span{Pos: x.Args[0].Position()}
	if length.Unit, _ = datePart(x); !length.Unit.OfWindow() {
		return syntax.ErrorAt(length.Pos, "day, hour, minute, second, millisecond or microsecond", "the unit of ISFIRST cannot be %s", syntax.Clip(syntax.PrintExpr(x.Args[0])))
	}
	if length.N, err = wholeArgument(x.Args[1], "length", "ISFIRST", 1<<31-1); err != nil {
		return err
	}
	if !u.o.UnixOrigin {
		a.Edge = windows.Origin
	}
	if u.o.StartInclusive {
		a.Edge--
	}
	a.Duration, err = spanTicks(length, 1)
	return err
}

// detector reads the confidence, the history size and the mode of anomaly detection.
func detector(args []syntax.Expr, name string, a *AnalyticCall) (err error) {
	if l, ok := args[1].(*syntax.Literal); ok && isNumber(&l.Value) {
		a.Confidence = asFloat(&l.Value)
	}
	if a.Confidence < 1 || a.Confidence > 100 {
		return syntax.ErrorAt(args[1].Position(), "a number from 1 to 100, such as 95", "the confidence of %s cannot be %s", name, syntax.Clip(syntax.PrintExpr(args[1])))
	}
	if a.Count, err = wholeArgument(args[2], "history size", name, maxHistory); err != nil || len(args) == 3 {
		return err
	}
	if l, ok := args[3].(*syntax.Literal); ok && l.Value.Kind() == windows.String {
		both := syntax.EqualNames(l.Value.Str(), "spikesanddips")
		a.Spikes, a.Dips = both || syntax.EqualNames(l.Value.Str(), "spikes"), both || syntax.EqualNames(l.Value.Str(), "dips")
	}
	if !a.Spikes && !a.Dips {
		return syntax.ErrorAt(args[3].Position(), "'spikes', 'dips' or 'spikesanddips'", "the mode of %s cannot be %s", name, syntax.Clip(syntax.PrintExpr(args[3])))
	}
	return nil
}

// analyticOver checks the OVER clause of a call, and sets the call's duration.
func (u *compilation) analyticOver(x *syntax.Call, name string, over *syntax.OverClause, a *AnalyticCall) (err error) {
	switch ordered := a.Kind == AnalyticTopOne || a.Kind == AnalyticCollectTop; {
	case ordered && len(over.Order) == 0:
		return syntax.ErrorAt(x.Pos, name+"(…) OVER (ORDER BY … LIMIT DURATION(…))", "%s requires a sort order", name)
	case !ordered && len(over.Order) > 0:
		return syntax.ErrorAt(over.Order[0].X.Position(), "", "%s takes rows in the order of their times; remove ORDER BY, and bound the history with LIMIT DURATION", name)
	case a.Kind == AnalyticIsFirst && over.Limit != nil:
		return syntax.ErrorAt(over.Limit.Pos, "", "the arguments of ISFIRST already give its interval; remove LIMIT DURATION")
	case a.Kind == AnalyticIsFirst:
		return nil
	case over.Limit == nil && u.o.Finite && name == "LAST":
		return syntax.ErrorAt(x.Pos, "LASTVALUE(…) for the last value of a group, or OVER (PARTITION BY … LIMIT DURATION(minute, 5))", "LAST needs LIMIT DURATION, which says how far back it looks")
	case over.Limit == nil:
		return syntax.ErrorAt(x.Pos, "OVER (PARTITION BY … LIMIT DURATION(minute, 5))", "%s needs LIMIT DURATION, which says how far back it looks", name)
	}
	a.Duration, err = spanTicks(*over.Limit, 1)
	return err
}

// misplacedAnalytic is the error for a call with OVER that lowerAnalytic has left in the query.
func misplacedAnalytic(x *syntax.Call) error {
	if isUnknown(x) {
		return unknownFunction(x)
	}
	if !syntax.IsAnalytic(x) {
		return syntax.ErrorAt(x.Over.Pos, "", "%s does not take an OVER clause; remove it", syntax.Clip(x.Name))
	}
	return syntax.ErrorAt(x.Pos, "", "the analytic function %s cannot be used here; use it in SELECT, WHERE or GROUP BY", analyticName(x))
}
