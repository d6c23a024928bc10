package query

import (
	"slices"

	"github.com/gemello/gemello/device/latest"
)

// A condition is undecided for a device if other values in place of the unfit and stale values could change
// whether the condition selects the device. The last good values still decide which rows a query has. But a
// dead leak sensor is not a dry one, so the result says that it depends on such devices.

// ConditionName is the member of [PresentName] that has the states of the fields which leave the condition
// undecided for a row, unless the row has those fields as columns.
const ConditionName = "$where"

// outcomes is a set of the values that a condition could have.
type outcomes uint8

const (
	mayBeTrue outcomes = 1 << iota
	mayBeFalse
	mayBeUndefined
)

// doubtfulField is a latest value that is unfit or stale.
type doubtfulField struct {
	names []string
	state latest.State
}

// doubter finds the unfit and stale values of one row.
type doubter struct {
	scope     scope
	freshness Freshness
	values    latest.Values
	limits    latest.Limits
	found     []doubtfulField
}

func (q *Query) doubterOf(s Source) *doubter {
	f := q.Freshness()
	return &doubter{scope: scope{source: s}, freshness: f, values: latestOf(s), limits: f.LimitsOf(s)}
}

// stateOf returns the zero state for a path that is no latest value. The path may be nil.
func (d *doubter) stateOf(p *Path) (state latest.State) {
	if names := p.latestNames(); len(names) > 0 {
		state, _ = d.values.State(names, d.limits, d.freshness.Now)
	}
	return state
}

// undecidedBy returns the fields that leave a condition undecided. The condition may be nil.
func (d *doubter) undecidedBy(condition Expr) []doubtfulField {
	if condition == nil || !d.freshness.Conditions {
		return nil
	}

	could := d.outcomesOf(condition)
	if could == mayBeTrue || could&mayBeTrue == 0 {
		return nil
	}
	return d.found
}

// outcomesOf returns the values that a condition could have, and adds the fields that allow several to d.found.
func (d *doubter) outcomesOf(x Expr) outcomes {
	if not, ok := x.(*Unary); ok && not.Op == Not {
		return d.outcomesOf(not.X).negated()
	}

	both, ok := x.(*Binary)
	if !ok || (both.Op != And && both.Op != Or) {
		return d.outcomesOfTest(x)
	}

	known := len(d.found)
	left, right := d.outcomesOf(both.X), d.outcomesOf(both.Y)
	could := left.and(right)
	if both.Op == Or {
		could = left.negated().and(right.negated()).negated()
	}
	if could == mayBeTrue || could == mayBeFalse { // one side decides alone
		d.found = d.found[:known]
	}
	return could
}

// outcomesOfTest is outcomesOf for an operand of AND, OR and NOT.
func (d *doubter) outcomesOfTest(x Expr) outcomes {
	// Whether a device has ever given a value is known however old that value is.
	if call, ok := x.(*Call); !ok || call.Func.Name != "IS_DEFINED" {
		known := len(d.found)
		eachPath(x, func(p *Path) {
			if state := d.stateOf(p); state.Quality != "" {
				d.found = append(d.found, doubtfulField{p.latestNames(), state})
			}
		})
		if len(d.found) > known {
			return mayBeTrue | mayBeFalse
		}
	}

	switch v := x.eval(&d.scope); {
	case v.kind != Bool:
		return mayBeUndefined
	case v.truth:
		return mayBeTrue
	}
	return mayBeFalse
}

func (o outcomes) negated() outcomes {
	negated := o & mayBeUndefined
	if o&mayBeTrue != 0 {
		negated |= mayBeFalse
	}
	if o&mayBeFalse != 0 {
		negated |= mayBeTrue
	}
	return negated
}

func (o outcomes) and(other outcomes) outcomes {
	could := (o & other & mayBeTrue) | ((o | other) & mayBeFalse)
	if o != mayBeFalse && other != mayBeFalse {
		could |= (o | other) & mayBeUndefined
	}
	return could
}

// hiddenStates returns the states of the fields that leave the condition undecided, and that no column shows.
func (q *Query) hiddenStates(d *doubter) map[string]latest.StateJSON {
	var states map[string]latest.StateJSON
	for _, field := range d.undecidedBy(q.Where) {
		isShown := slices.ContainsFunc(q.Items, func(it Item) bool {
			names, reads := it.LatestNames()
			return reads && (len(names) == 0 || slices.Equal(names, field.names))
		})
		if isShown {
			continue
		}

		if states == nil {
			states = map[string]latest.StateJSON{}
		}
		states[LatestPath(field.names)] = field.state.JSON()
	}
	return states
}

// ConditionFields returns the latest values that the condition reads, as [LatestPath] spells them.
func (q *Query) ConditionFields() (fields []string) {
	eachPath(q.Where, func(p *Path) {
		if names := p.latestNames(); len(names) > 0 && names[0] != UnfitName && !slices.Contains(fields, LatestPath(names)) {
			fields = append(fields, LatestPath(names))
		}
	})
	return fields
}

// MayBeUndecided reports whether the query must look for devices for which its condition is undecided.
func (q *Query) MayBeUndecided() bool {
	return q.Freshness != nil && len(q.ConditionFields()) > 0 && q.Freshness().Conditions
}

// Filter returns the test for the rows that a scan passes on. Those are the rows that match, and for
// [Groups.Add] also the rows for which the condition is undecided.
func (q *Query) Filter() func(Source) bool {
	if !q.Aggregates() || !q.MayBeUndecided() {
		return q.Match
	}
	return func(s Source) bool { return q.Match(s) || q.doubterOf(s).undecidedBy(q.Where) != nil }
}

// Counting returns a query that only counts the rows of q.
func (q *Query) Counting() *Query {
	counting := *q
	counting.Items, counting.Top, counting.GroupBy, counting.OrderBy = []Item{{Aggregate: Count, Name: "$1"}}, 0, nil, nil
	return &counting
}
