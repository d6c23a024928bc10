package sql

import (
	"fmt"

	"github.com/gemello/gemello/windows"
)

// Join is the plan of a join of two streams (semantics 12.1). Its rows have the columns of the left
// side and then those of the right side.
type Join struct {
	// Left makes a left row without a match come out with NULL for the right side.
	Left bool
	// Keys is the number of leading columns of each side that must be equal.
	Keys int
	// TimeKeys are the keys in which a string that is a time counts as that time.
	TimeKeys []int
	// Columns is the number of columns of each side.
	Columns [2]int
	// Lo and Hi bound the time of the right row minus the time of the left row, inclusively.
	Lo, Hi windows.Tick
	// Anchors narrow these bounds where the left side is itself a join.
	Anchors []JoinAnchor
	// Required are columns of the left side. A row in which one of them is NULL has no match.
	Required []int
	// Absent are columns of the right side that WHERE requires to be NULL. A match in which one
	// of them has a value produces no row. It only keeps the left row from coming out unmatched.
	Absent []int
	// Condition is the rest of ON, or nil.
	Condition *Expr
	// KeyNames are the key columns of the left side as the query spells them.
	KeyNames []string
}

// JoinAnchor bounds the time of the right row minus a time that the left row has in a column.
type JoinAnchor struct {
	Column int
	Lo, Hi windows.Tick
}

// Name implements Operator.
func (j *Join) Name() string {
	if j.Left {
		return "left join"
	}
	return "join"
}

// Period is the stretch of event time to which the limits of a hot key apply.
func (j *Join) Period() windows.Tick { return max(j.Hi-j.Lo, 1) }

// Reach implements Operator. Whether a key is hot depends on all comparisons of the current period.
func (j *Join) Reach() windows.Tick { return j.Period() + max(j.Hi, 0) - min(j.Lo, 0) }

// Delay implements Operator.
func (j *Join) Delay() windows.Tick { return max(j.Hi, -j.Lo, 0) }

func (j *Join) waiting() Waiting {
	w := Waiting{NothingPending: "No left row is waiting for a match"}
	if j.Left {
		w.Kind = WaitsForEnd
	}
	return w
}

func (j *Join) describe(line planLines) {
	line(fmt.Sprintf("%s keys %d columns %d from %d to %d required %d absent %d", j.Name(), j.Keys, j.Columns, j.Lo, j.Hi, j.Required, j.Absent))
	for _, a := range j.Anchors {
		line(fmt.Sprintf("anchor %d from %d to %d", a.Column, a.Lo, a.Hi))
	}
	if j.Condition != nil {
		line("on ", j.Condition)
	}
}

// Matches evaluates Condition for the row in env, and returns the work that this took, in units of
// about a nanosecond. A condition that fails is false and adds to env.Errors.
func (j *Join) Matches(env *Env) (matches bool, work int) {
	env.forget()
	env.ResetWork()
	matches = j.Condition.cond(env) == isTrue
	return matches && len(env.Errors) == 0, env.work
}
