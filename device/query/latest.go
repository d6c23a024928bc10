package query

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
)

// UnfitName is the member of latest that has the unfit fields. It is undefined if no field is unfit.
const UnfitName = "$unfit"

// lookupLatest resolves the steps that follow the name latest.
func lookupLatest(values latest.Values, steps []Step) Value {
	var room [4]string
	names := room[:0]
	for i := 0; i < len(steps) && !steps[i].IsIndex; i++ {
		names = append(names, steps[i].Name)
	}
	if len(names) > 0 && names[0] == UnfitName { // a member that a device sends with this name must not mask it
		return walk(values.UnfitJSON(), steps[1:], true)
	}
	text, used := values.Find(names)
	if text == "" || used == len(steps) {
		return OfJSON(text)
	}
	return walk(text, steps[used:], false)
}

// LatestPath spells the path of a latest value as a query does after "latest.".
func LatestPath(names []string) string {
	var b []byte
	for i, name := range names {
		if i > 0 {
			b = append(b, '.')
		}
		b = appendName(b, name, false)
	}
	return string(b)
}

// ReadsLatest reports whether the condition, GROUP BY or a column reads latest values.
func (q *Query) ReadsLatest() bool {
	groupsByLatest := q.GroupBy != nil && readsLatest(q.GroupBy)
	selectsLatest := slices.ContainsFunc(q.Items, func(it Item) bool { return it.Path != nil && readsLatest(it.Path) })
	return groupsByLatest || selectsLatest || readsLatest(q.Where)
}

func readsLatest(x Expr) (reads bool) {
	eachPath(x, func(p *Path) { reads = reads || p.field == FieldLatest })
	return reads
}

// ParseTarget is [ParseCondition] for the target condition of a new configuration or deployment. The
// hub checks such a condition only when a twin changes, so the condition cannot read latest values.
// The error wraps device.ErrArgument.
func ParseTarget(text string) (*Query, error) {
	q, err := ParseCondition(text)
	if err == nil && q.ReadsLatest() {
		return nil, fmt.Errorf("%w: the target condition of a configuration or deployment cannot read latest values, which change with every message; "+
			"use a job to set a tag on the matching devices, and target that tag", device.ErrArgument)
	}
	return q, err
}

// beginsLatest reports whether a text begins with a path to a latest value.
func beginsLatest(text string) bool {
	const name = "latest"
	return len(text) > len(name) && strings.EqualFold(text[:len(name)], name) && (text[len(name)] == '.' || text[len(name)] == '[')
}

// reading returns the number in a string if the value is a latest value, and otherwise v. Strings in
// twins stay strings, because they are usually names or versions. So does a number that would lose
// digits, such as the ID of a SIM card. The path may be nil.
func (p *Path) reading(v *Value) *Value {
	if v.kind != String || p == nil || p.field != FieldLatest {
		return v
	}
	if f, ok := generalNumber(strings.TrimSpace(v.str)); ok && abs(f) < 1<<53 {
		return &Value{kind: Number, num: f}
	}
	return v
}
