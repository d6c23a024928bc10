package sql

import (
	"fmt"
	"strings"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// Match is the operator of MATCH_RECOGNIZE. Its rows have the columns of its input, and then one
// column for each register. In the row of a match, the input's columns after the keys are NULL.
type Match struct {
	// Duration bounds a match: its last row is less than this much later than its first row.
	Duration windows.Tick
	// Keys and Columns count the keys and all columns of the input.
	Keys, Columns int
	Variables     []MatchVariable
	// Places is the pattern as an automaton. A match begins at place 0, which has no variable.
	Places []MatchPlace
	// Registers are all that a match remembers of its rows. Conditions read only the first Deciding
	// registers.
	Registers []MatchRegister
	Deciding  int

	pattern string
}

// MatchVariable is a variable of a pattern.
type MatchVariable struct {
	Name string
	// Condition is nil if every row matches. It sees registers that already include the current row.
	Condition *Expr
	// Remembers says that Condition reads a register, and not only the current row.
	Remembers bool

	text string // of the condition, as it was typed
}

// MatchPlace is one occurrence of a variable in a pattern whose repetitions are written out.
type MatchPlace struct {
	Variable int
	// Next lists the places that can take the next row, with the preferred place first.
	Next []int
	// Final says that a match can end here if no place of Next leads to a match.
	Final bool
}

// AnyVariable is the variable of a register that takes all rows of a match.
const AnyVariable = -1

// RegisterKind says what a register computes. The texts are part of stored plans.
type RegisterKind string

// The kinds of registers. Only the first two take NULL like any other value.
const (
	RegisterFirst      RegisterKind = "FIRST"
	RegisterLast       RegisterKind = "LAST"
	RegisterMin        RegisterKind = "MIN"
	RegisterMax        RegisterKind = "MAX"
	RegisterCount      RegisterKind = "COUNT"
	RegisterSum        RegisterKind = "SUM"
	RegisterAvg        RegisterKind = "AVG"
	RegisterClassifier RegisterKind = "CLASSIFIER"
)

// MatchRegister is an aggregate over the rows that a variable has matched.
type MatchRegister struct {
	Kind     RegisterKind
	Variable int
	Argument *Expr
	// AsText makes MIN and MAX order all text by its bytes.
	AsText bool
	// Text is the aggregate as error messages show it.
	Text string
}

// precedes reports whether a row of one variable can come before a row of another variable in a match.
func (m *Match) precedes(earlier, later int) bool {
	var next []int
	for i := 1; i < len(m.Places); i++ {
		if m.Places[i].Variable == earlier {
			next = append(next, m.Places[i].Next...)
		}
	}
	for seen := make([]bool, len(m.Places)); len(next) > 0; next = next[1:] {
		if p := &m.Places[next[0]]; p.Variable == later {
			return true
		} else if !seen[next[0]] {
			seen[next[0]], next = true, append(next, p.Next...)
		}
	}
	return false
}

// Name implements Operator.
func (*Match) Name() string { return "pattern" }

// Reach implements Operator.
func (m *Match) Reach() windows.Tick { return m.Duration }

// Delay implements Operator.
func (m *Match) Delay() windows.Tick { return m.Duration }

func (*Match) waiting() Waiting {
	return Waiting{Kind: WaitsForEnd, NothingPending: "No match has begun"}
}

func (m *Match) describe(line planLines) {
	line(fmt.Sprintf("match 1 duration %d deciding %d pattern %s", m.Duration, m.Deciding, m.pattern))
	for i, v := range m.Variables {
		if v.Condition != nil {
			line("define ", i, " as ", v.Condition)
		}
	}
	for _, r := range m.Registers {
		line(fmt.Sprintf("register %s variable %d of ", r.Kind, r.Variable), r.Argument)
	}
}

// KeyText names the key of an input row in a message.
func (m *Match) KeyText(row []windows.Value) string {
	if m.Keys == 0 {
		return "the pattern, which has no PARTITION BY,"
	}
	key := row[0]
	if m.Keys > 1 {
		key = windows.ArrayOf(row[:m.Keys])
	}
	return "the key " + syntax.ClipTo(string(jsontext.AppendValue(nil, &key)), maxShownKey)
}

// maxShownKey has room for the longest device ID in quotes.
const maxShownKey = 130

// Holds evaluates Condition for the row in env. It also returns the work that this took, in units
// of about a nanosecond. A condition that fails is false and adds to env.Errors.
func (v *MatchVariable) Holds(env *Env) (holds bool, work int) {
	env.forget()
	env.ResetWork()
	holds = v.Condition.cond(env) == isTrue
	return holds && len(env.Errors) == 0, env.work + len(v.Condition.plan)
}

// Evaluate returns Argument for the row in env. A failure adds to env.Errors.
func (r *MatchRegister) Evaluate(env *Env) windows.Value {
	env.forget()
	env.ResetWork()
	return r.Argument.eval(env)
}

func (d *details) match(q *Query, m *Match) {
	d.add("pattern", m.pattern)
	for _, v := range m.Variables {
		if v.Condition != nil {
			d.add("define", syntax.QuoteName(v.Name)+" AS "+v.text)
		} else if v.Name != syntax.Wildcard {
			d.add("define", syntax.QuoteName(v.Name)+" has no condition and matches every row")
		}
	}
	d.add("partition", strings.Join(q.Columns[:q.KeyColumns], ", "))
	d.add("emit", "at most one match for each starting row, when the match can no longer grow")
	d.add("retention", "a partial match is kept for "+spanText(m.Duration)+" of event time")
}
