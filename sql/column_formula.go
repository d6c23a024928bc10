package sql

import (
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// Formula is one node of an expression, compiled so that it takes the values of its operands from its caller.
//
// [Probe.Call] evaluates any formula with the code that rows use, so no function needs a second implementation.
// Loop names a faster way for the usual values. A loop leaves all other values to Call.
type Formula struct {
	Loop     Loop
	Operands []*Formula

	Value windows.Value // of LoopConstant
	Term  Term          // of LoopColumn
	// Op is the operator of LoopArithmetic and LoopCompare.
	Op string
	// SubtractsTimes says that LoopArithmetic can take two times, which a pipeline cannot.
	SubtractsTimes bool

	// Not inverts LoopCompare and LoopIsNull.
	Not bool
	// To is the kind of the results of LoopConvert and LoopMath.
	To windows.Kind
	// Math is the function of LoopMath, for the first two operands. It returns NaN to leave them to Call.
	Math func(x, y float64) float64
	// TakesNull says that the result of LoopMath need not be NULL if an operand is NULL.
	TakesNull bool
	// Step is the unit of LoopSteps and LoopShift, for the times from Since on.
	Step, Since windows.Tick
	// Confirms says that the first result settles a [Doubt], so that Call must see one such row.
	Confirms bool

	syntax syntax.Expr
	eval   func(*Env) windows.Value
}

// text returns the formula's text, without the conversions that a binder has put in.
func (f *Formula) text(bound bool) string {
	if !bound { // steps share expressions, so a copy could be huge
		return syntax.PrintExpr(f.syntax)
	}
	return syntax.PrintExpr(withoutConversions(f.syntax))
}

func withoutConversions(x syntax.Expr) syntax.Expr {
	y, _ := syntax.RewriteWhole(x, func(x syntax.Expr) (syntax.Expr, bool) {
		if call, ok := x.(*syntax.Call); ok {
			if _, _, converts := conversionOf(call.Name); converts || call.Name == postgresPattern {
				return withoutConversions(call.Args[0]), true
			}
		}
		return nil, false
	}, syntax.KeepColumn)
	return y
}

// Term is a column that a [Formula] reads.
type Term struct {
	// Path is the member of the payload, or nil. If there is also an Origin, the member goes first unless it is NULL.
	Path   []string
	Origin Origin

	// Twin is the path that [Scanner.TwinPaths] has for a term with the origin FromTwin.
	Twin []string
}

// Origin is a part of the [Envelope].
type Origin uint8

// The origins of a [Term].
const (
	FromSender Origin = iota + 1
	FromState         // of a row's window
	FromTwin          // the sender's twin, or its tags at the time of measurement
	FromArrival
	FromMeasured
	FromClock // the time by which the range selects records
	FromStart // of a row's window
	FromEnd
)

// maxFormulas bounds the formulas of all queries of a stage. Each takes a vector in each worker, and steps share
// expressions, so their number can grow exponentially. The other buffers of a query count as planFormulas.
const maxFormulas, planFormulas = 400, 8

// columnPlanner compiles the expressions of a query again, one node at a time. While it compiles a node,
// compiler.expr hands each operand back to the planner.
//
// The planner has a copy of the compiler, so that its work counts towards no limit and changes nothing in the query.
type columnPlanner struct {
	compiler
	time         *Formula
	current      *Formula
	timeFormulas int // within time

	timedByMeasurement bool // see [Query.TimedByMeasurement]
}

func newColumnPlanner(c *compiler) *columnPlanner {
	p := &columnPlanner{compiler: *c, time: &Formula{Loop: LoopColumn, Term: Term{Origin: FromClock}}}
	p.timedByMeasurement = c.q.Timestamp != nil && c.q.TimedByMeasurement()
	p.compilation, p.q = new(*c.compilation), new(*c.q)
	p.work, p.windowed, p.inside, p.operand = 0, false, false, p.addOperand
	p.q.Warnings, p.q.uses, p.q.metadata = nil, nil, nil
	p.readsRecord()
	if by := c.q.Timestamp; by != nil {
		p.time = &Formula{Loop: LoopConvert, To: windows.Datetime, Operands: []*Formula{p.formula(by.syntax)}, syntax: by.syntax, eval: eventTime}
	}
	p.timeFormulas = 1 + p.formulas - c.formulas
	p.formulas += planFormulas
	return p
}

// eventTime is [Query.EventTime] as the code of a formula. It returns NULL for a value that is not a time.
func eventTime(e *Env) windows.Value {
	if v := e.row[0]; v.Kind() == windows.Datetime {
		return v
	}
	if t, ok := parseDatetime(e.row[0].Str()); ok && inRange(t) {
		return windows.DatetimeOf(t)
	}
	return windows.Value{}
}

// readsRecord reports whether any code since the previous call reads the record or its envelope.
func (p *columnPlanner) readsRecord() bool {
	reads := len(p.q.fields) > 0 || p.q.needs != 0
	p.q.fields, p.q.needs, p.fields = nil, 0, map[string]int{}
	return reads
}

// addOperand adds an operand to the current formula, and returns the code that reads its value.
func (p *columnPlanner) addOperand(x syntax.Expr) code {
	parent, place, before := p.current, len(p.current.Operands), p.formulas
	if p.readsRecord() {
		parent.Loop = LoopRecords
	}
	f := p.formula(x)
	p.current, parent.Operands = parent, append(parent.Operands, f)
	if f.Loop == LoopConstant {
		if _, chooses := parent.syntax.(*syntax.CaseExpr); !chooses { // few such constants need a vector, and IN can have thousands
			p.formulas = before
		}
		return constant(f.Value)
	}
	return varying(func(e *Env) windows.Value { return e.row[place] })
}

func (p *columnPlanner) formula(x syntax.Expr) *Formula {
	x = simplified(x)
	ofRecords := &Formula{Loop: LoopRecords, syntax: x}
	if p.formulas >= maxFormulas || p.spend(x.Position(), 1) != nil {
		return ofRecords
	}
	if isRowTime(x) {
		p.formulas += p.timeFormulas
		return p.time
	}
	p.formulas++
	f := &Formula{syntax: x, SubtractsTimes: p.o.Finite}
	p.current = f
	v, err := p.node(x)
	if err == nil && v.column > 0 {
		f.Term = termOf(&p.q.fields[v.column-1])
	}
	if term, ok := p.tagsTerm(x); ok && err == nil {
		f.Term = term
	}

	reads := p.readsRecord()
	switch {
	case f.Term.Path != nil || f.Term.Origin != 0:
		f.Loop = LoopColumn
	case err != nil || reads || f.Loop == LoopRecords:
		f = ofRecords
	case v.constant():
		return &Formula{Loop: LoopConstant, Value: v.value(), syntax: x}
	default:
		f.eval = v.eval
		f.chooseLoop()
	}
	return f
}

// tagsTerm returns the term of an expression that is a $tags column, unless the query has an event time other than $time.
func (p *columnPlanner) tagsTerm(x syntax.Expr) (Term, bool) {
	ref, isColumn := x.(*syntax.ColumnRef)
	hasOtherTime := p.q.Timestamp != nil && !p.timedByMeasurement
	if !isColumn || ref.Apply > 0 || hasOtherTime {
		return Term{}, false
	}

	f, err := p.resolve(ref)
	if err != nil || !isTags(f.path) {
		return Term{}, false
	}
	return termOf(&f), true
}

// simplified returns an expression with the same values, in a form that has a loop.
func simplified(x syntax.Expr) syntax.Expr {
	switch x := x.(type) {
	case *syntax.Spelled:
		return simplified(x.X)
	case *syntax.CaseExpr:
		if x.Operand == nil || len(x.Whens) > maxRanges {
			return x
		}
		searched := &syntax.CaseExpr{Pos: x.Pos, Other: x.Other}
		for _, w := range x.Whens {
			if syntax.LiteralOf(w.Cond) == nil {
				return x
			}
			w.Cond = &syntax.BinaryExpr{Pos: x.Pos, Op: "=", X: x.Operand, Y: w.Cond}
			searched.Whens = append(searched.Whens, w)
		}
		return searched
	}
	return x
}

// termOf returns the zero Term for a field that no file has a column for.
func termOf(f *field) (t Term) {
	switch f.builtin {
	case noBuiltin:
		if isTwin(f.path) {
			return Term{Origin: FromTwin, Twin: twinPathOf(f.path)}
		}
	case builtinState:
		t.Origin = FromState
	case builtinStart:
		t.Origin = FromStart
	case builtinEnd:
		t.Origin = FromEnd
	case builtinDevice, builtinHubDevice:
		t.Origin = FromSender
	case builtinEnqueued, builtinProcessed, builtinHubEnqueued:
		t.Origin = FromArrival
	case builtinMeasured:
		t.Origin = FromMeasured
	default:
		return t
	}
	if len(f.path) > 0 {
		t.Path = f.path
	}
	return t
}

// A Probe evaluates the formulas of one query for single values. It is not safe for concurrent use.
type Probe struct {
	env      *Env
	remarked bool
}

// NewProbe returns a probe for the query's [ColumnPlan]. confirm gets the remarks that settle a [Doubt], because the
// probe makes each only once, and perhaps for a record whose query does not get that far.
func (q *Query) NewProbe(subqueries []SubqueryRows, confirm remark.Reporter) *Probe {
	p := &Probe{env: q.NewEnv()}
	p.env.Subqueries = subqueries
	p.env.Remarks = func(e remark.Event) {
		p.remarked = true
		if e.Confirms {
			confirm(e)
		}
	}
	return p
}

// Call returns the value of a formula. If quiet is false, these operands cause a remark or an error, and the query
// itself must evaluate each record that has them.
func (p *Probe) Call(f *Formula, operands []windows.Value) (v windows.Value, quiet bool) {
	e := p.env
	e.row, e.Errors, e.work, p.remarked = operands, e.Errors[:0], 0, false
	v = f.eval(e)
	return v, !p.remarked && len(e.Errors) == 0
}
