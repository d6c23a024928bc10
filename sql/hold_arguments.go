package sql

import (
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// The places of the optional arguments of INCREASE. The parser puts NULL in place of a missing one.
const (
	largestStepAt = 1 + iota
	modulusAt
	backwardsAt
)

// counterArguments reads the arguments of INCREASE after the counter.
func (c *compiler) counterArguments(x *syntax.Call, a *windows.Aggregate) (err error) {
	if hold, ok := c.q.Operator.(Hold); ok {
		hold.Lookback = windows.CounterLookback(hold.Valid)
		c.q.Operator = hold
	}

	a.LargestStep, err = positiveArgument(x, largestStepAt, "largest step", "INCREASE(energy, 10)")
	if err != nil {
		return err
	}

	a.Modulus, err = positiveArgument(x, modulusAt, "modulus", "INCREASE(pulses, modulus => 65536)")
	if err != nil {
		return err
	}

	if !hasArgument(x, backwardsAt) {
		return nil
	}
	l := constantArgument(x, backwardsAt)
	if l == nil || l.Value.Kind() != windows.Bit {
		return syntax.ErrorAt(x.Args[backwardsAt].Position(), "true or false, as in INCREASE(energy, backwards => true)", "the argument backwards of INCREASE cannot be %s", syntax.PrintExpr(x.Args[backwardsAt]))
	}
	a.Backwards = l.Value.Bit()
	return nil
}

// constantArgument returns an argument that is a literal, or else nil.
func constantArgument(x *syntax.Call, at int) *syntax.Literal {
	l, _ := x.Args[at].(*syntax.Literal)
	return l
}

func hasArgument(x *syntax.Call, at int) bool {
	if at >= len(x.Args) {
		return false
	}
	l := constantArgument(x, at)
	return l == nil || !l.Value.IsNull()
}

// positiveArgument returns an optional argument of INCREASE that must be a number above 0, or 0 if it is missing.
func positiveArgument(x *syntax.Call, at int, name, example string) (float64, error) {
	if !hasArgument(x, at) {
		return 0, nil
	}

	l := constantArgument(x, at)
	if l == nil || !isNumber(&l.Value) || asFloat(&l.Value) <= 0 {
		return 0, syntax.ErrorAt(x.Args[at].Position(), "a number above 0, as in "+example, "the %s of INCREASE cannot be %s", name, syntax.PrintExpr(x.Args[at]))
	}
	return asFloat(&l.Value), nil
}

// integralUnit reads the second argument of INTEGRAL.
func integralUnit(x *syntax.Call) (windows.Tick, error) {
	if l := constantArgument(x, 1); l != nil && l.Value.Kind() == windows.String {
		if unit := syntax.UnitOf(l.Value.Str()); unit.OfWindow() {
			return unit.Fixed(), nil
		}
	}
	return 0, syntax.ErrorAt(x.Args[1].Position(), "day, hour, minute or second, as in INTEGRAL(power, hour)", "the unit of INTEGRAL cannot be %s", syntax.PrintExpr(x.Args[1]))
}

// heldArgumentsText returns the arguments of INCREASE or INTEGRAL after the first, as a user would write them.
func heldArgumentsText(a *windows.Aggregate) (text string) {
	if a.LargestStep > 0 {
		text += ", " + shareText(a.LargestStep)
	}
	if a.Modulus > 0 {
		text += ", modulus => " + shareText(a.Modulus)
	}
	if a.Backwards {
		text += ", backwards => true"
	}

	for unit := syntax.UnitDay; unit <= syntax.UnitMicrosecond; unit++ {
		if unit.OfWindow() && unit.Fixed() == a.Unit {
			text += ", " + unit.String()
		}
	}
	return text
}
