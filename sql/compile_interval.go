package sql

import (
	"fmt"

	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/timezone"
)

// An interval is no type of value. As a value, it is a float of seconds, so that it can be compared, summed,
// grouped and stored like any number. Only where the text itself adds an interval to a time does the compiler
// look into the expression, and keep its months and days apart.
//
// Why not a new windows.Kind: every key, aggregate, stored format and sink would have to learn it.

// intervalFunction is the name of the call that INTERVAL '1 hour' and x::interval become.
const intervalFunction = "INTERVAL"

// maxIntervalDepth bounds the operators above an INTERVAL that isInterval sees through. Steps share
// expressions, so a search without a bound could take exponential time.
const maxIntervalDepth = 4

// isInterval reports whether an expression is an interval by its form.
func isInterval(x expr) bool { return isIntervalWithin(x, maxIntervalDepth) }

func isIntervalWithin(x expr, depth int) bool {
	switch x := x.(type) {
	case *call:
		return equalNames(x.name, intervalFunction) && len(x.args) == 1
	case *unaryExpr:
		return depth > 0 && x.op == "-" && isIntervalWithin(x.x, depth-1)
	case *binaryExpr:
		if depth == 0 || x.op != "+" && x.op != "-" && x.op != "*" && x.op != "/" {
			return false
		}
		left, right := isIntervalWithin(x.x, depth-1), isIntervalWithin(x.y, depth-1)
		return x.op == "*" && left != right || x.op == "/" && left && !right || (x.op == "+" || x.op == "-") && left && right
	}
	return false
}

// shiftOf recognizes time + interval, interval + time and time - interval.
func shiftOf(x *binaryExpr) (t, interval expr, ok bool) {
	if x.op != "+" && x.op != "-" {
		return nil, nil, false
	}
	switch left, right := isInterval(x.x), isInterval(x.y); {
	case left == right:
	case left:
		return x.y, x.x, x.op == "+"
	case x.op == "+":
		return x.x, x.y, true
	default:
		return x.x, &unaryExpr{x.Pos, "-", x.y}, true
	}
	return nil, nil, false
}

// intervalCode is a compiled interval. False means that it is NULL, or that it has failed.
type intervalCode struct {
	eval func(*Env) (civil.Interval, bool)
	on   dependence
}

// interval compiles an interval, a text that is an interval, or a number of seconds.
func (c *compiler) interval(x expr) (intervalCode, error) {
	if _, grouped := c.grouped(x); grouped || !isInterval(x) {
		return c.intervalValue(x)
	}
	if err := c.spend(x.position(), 1); err != nil {
		return intervalCode{}, err
	}
	switch x := x.(type) {
	case *unaryExpr:
		return c.scaled(x, x.x, integerAt(x.Pos, -1), false)
	case *binaryExpr:
		switch {
		case x.op == "+":
			return c.intervalSum(x, x.y)
		case x.op == "-":
			return c.intervalSum(x, &unaryExpr{x.Pos, "-", x.y})
		case isInterval(x.x):
			return c.scaled(x, x.x, x.y, x.op == "/")
		}
		return c.scaled(x, x.y, x.x, false)
	}
	return c.interval(x.(*call).args[0])
}

const intervalExamples = "an interval such as '15 minutes', '1 day' or '2 hours 30 minutes'"

func (c *compiler) intervalValue(x expr) (intervalCode, error) {
	v, err := c.expr(x)
	if err != nil {
		return intervalCode{}, err
	}
	eval := func(e *Env) (i civil.Interval, ok bool) {
		switch v := v.eval(e); {
		case v.IsNull():
			return i, false
		case isNumber(&v):
			i, ok = civil.FromSeconds(asFloat(&v))
		default:
			i, ok = civil.ParseInterval(v.Str())
		}
		if !ok {
			e.fail(printed{x}, windows.Value{}, "the value is not "+intervalExamples)
		}
		return i, ok
	}
	if !v.constant() {
		return intervalCode{eval, v.on}, nil
	}
	e := &Env{}
	i, ok := eval(e)
	if len(e.Errors) > 0 {
		return intervalCode{}, errorAt(x.position(), intervalExamples, "%s is not an interval", clip(printExpr(x)))
	}
	return intervalCode{func(*Env) (civil.Interval, bool) { return i, ok }, onNothing}, nil
}

// scaled compiles an interval that is multiplied or divided by a number.
func (c *compiler) scaled(x fmt.Stringer, interval, number expr, divides bool) (intervalCode, error) {
	a, err := c.interval(interval)
	if err != nil {
		return a, err
	}
	b, err := c.expr(number)
	return intervalCode{func(e *Env) (civil.Interval, bool) {
		i, ok := a.eval(e)
		v := e.unquoted(b.eval(e))
		if !ok || v.IsNull() {
			return i, false
		}
		n, ok := e.number(x, &v)
		if divides {
			n = 1 / n
		}
		i, fits := i.Times(n)
		return i, ok && e.fits(fits)
	}, min(a.on, b.on)}, err
}

func (c *compiler) intervalSum(x *binaryExpr, right expr) (intervalCode, error) {
	a, err := c.interval(x.x)
	if err != nil {
		return a, err
	}
	b, err := c.interval(right)
	return intervalCode{func(e *Env) (civil.Interval, bool) {
		i, ok := a.eval(e)
		j, both := b.eval(e)
		sum, fits := i.Plus(j)
		return sum, ok && both && e.fits(fits)
	}, min(a.on, b.on)}, err
}

// fits counts an overflow unless ok is true, and returns ok.
func (e *Env) fits(ok bool) bool {
	if !ok {
		e.overflow()
	}
	return ok
}

// intervalCall compiles an interval as a value.
func (c *compiler) intervalCall(x *call) (code, error) {
	if err := checkArgs(x, intervalFunction, 1, 1); err != nil {
		return code{}, err
	}
	i, err := c.interval(x.args[0])
	if err != nil {
		return code{}, err
	}
	if i.on == onNothing {
		if length, _ := i.eval(&Env{}); length.Months != 0 {
			c.warn(x.Pos, clip(printExpr(x))+" counts each month as 30 days here; for calendar months, add the interval to a time, and compare the times")
		}
	}
	return fold(func(e *Env) windows.Value {
		length, ok := i.eval(e)
		if !ok {
			return windows.Value{}
		}
		return windows.FloatOf(civil.Seconds(length.Length()))
	}, code{on: i.on}), nil
}

// shift compiles the sum of a time and an interval. Months and days are those of the zone.
func (c *compiler) shift(x fmt.Stringer, t, interval expr, zone windows.Zone) (code, error) {
	from, err := c.dateOperand(t)
	if err != nil {
		return code{}, err
	}
	by, err := c.interval(interval)
	if err != nil {
		return code{}, err
	}
	return fold(func(e *Env) windows.Value {
		v := from.eval(e)
		i, ok := by.eval(e)
		if v.IsNull() || !ok {
			return windows.Value{}
		}
		t, ok := e.datetime(x, &v)
		if !ok {
			return windows.Value{}
		}
		if t, ok = i.AddTo(t, zone); !ok {
			return e.overflow()
		}
		return windows.DatetimeOf(t)
	}, from, code{on: by.on}), nil
}

// shiftInZone compiles the call addInZone, whose arguments are a time, an interval and the name of a zone.
func (c *compiler) shiftInZone(x *call) (code, error) {
	zone, _ := timezone.Find(x.args[2].(*literal).value.Str()) // the binder has checked the name
	return c.shift(x, x.args[0], x.args[1], zone)
}

// difference compiles a - b so that two times give the interval between them.
func difference(x *binaryExpr, a, b code) code {
	f, g := a.eval, b.eval
	return fold(func(e *Env) windows.Value {
		v, w := f(e), g(e)
		if !isNumber(&v) {
			later, ok := timeIn(v)
			if earlier, both := timeIn(w); ok && both {
				return windows.FloatOf(civil.Seconds(later - earlier))
			}
		}
		return e.arithmetic('-', &v, &w, x)
	}, a, b)
}

// constantCompiler returns a compiler that serves only to find the values of constants.
func constantCompiler() *compiler {
	return newCompilation(&Options{Finite: true}).newCompiler(&selectStmt{from: &sourceItem{}}, false)
}

// valueOfConstant returns the value of an expression, or false if the expression is not a valid constant.
func valueOfConstant(x expr) (windows.Value, bool) {
	v, err := constantCompiler().expr(x)
	if err != nil || !v.constant() {
		return windows.Value{}, false
	}
	return v.value(), true
}

// constantInterval is valueOfConstant for an interval that is not NULL.
func constantInterval(x expr) (civil.Interval, bool) {
	i, err := constantCompiler().interval(x)
	if err != nil || i.on != onNothing {
		return civil.Interval{}, false
	}
	return i.eval(&Env{})
}
