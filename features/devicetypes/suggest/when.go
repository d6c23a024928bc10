package suggest

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/draft"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// The limits of a condition's search.
const (
	maxTraits = 200 // of one twin, and of one message
	maxValues = 10  // in one condition
)

// rank says how likely a trait is the cause of a message's form. A lower rank is more likely. With few
// devices, a serial number or a signal strength also tells the forms apart, but only by chance.
type rank int

const (
	version rank = iota // a twin value or a property with a name such as firmware
	member              // a JSON message has the member
	other               // any other twin value or property
	sender              // the device's ID
)

var versionName = regexp.MustCompile(`(?i)firmware|version|^fw|^sw|^ver$|model|format|schema|protocol|revision`)

// trait is something that a condition can read.
type trait struct {
	rank       rank
	expression string // the name, for a member
}

// traitsOf returns the traits of a message with their values as SQL.
func traitsOf(m *message) map[trait]string {
	traits := map[trait]string{{sender, "deviceId"}: draft.Quote(m.Device)}
	add := func(name, expression string, v windows.Value) {
		t := trait{other, expression}
		if versionName.MatchString(name) {
			t.rank = version
		}
		if v.Kind() == windows.String && draft.Usable(v.Str()) {
			traits[t] = draft.Quote(v.Str())
		} else if v.Kind() == windows.Bigint || v.Kind() == windows.Float {
			traits[t] = string(jsontext.AppendValue(nil, &v))
		}
	}
	for _, l := range leavesOf(m.Twin, 10*maxTraits) {
		// A desired property says what a device should do, and not what it does.
		said := l.path[0] == "tags" || len(l.path) > 2 && l.path[1] == "reported" && !strings.HasPrefix(l.path[2], "$")
		if said && l.usable() && len(traits) < maxTraits {
			add(l.name(), draft.Below("$twin", l.path...), l.value)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(m.Properties)) {
		if draft.Usable(name) && !strings.HasPrefix(name, "$.") && !strings.ContainsAny(name, "[]") && len(traits) < 2*maxTraits {
			add(name, property(name), windows.StringOf(m.Properties[name]))
		}
	}
	for _, l := range m.outer {
		if l.usable() && !l.value.IsNull() {
			traits[trait{member, l.path[0]}] = ""
		}
	}
	return traits
}

// profile has the values of each trait in the messages of a form.
type profile struct {
	*form
	values map[trait][]string
	counts map[trait]int // of the messages that have the trait
}

func profileOf(f *form) *profile {
	p := &profile{f, map[trait][]string{}, map[trait]int{}}
	for _, m := range f.messages {
		for t, value := range traitsOf(m) {
			if p.counts[t]++; !slices.Contains(p.values[t], value) {
				p.values[t] = append(p.values[t], value)
			}
		}
	}
	return p
}

// choice is a condition that holds for all messages of one form, and for no message of the other forms.
type choice struct {
	*profile
	trait
}

func (c choice) compare(d choice) int {
	return cmp.Or(cmp.Compare(c.rank, d.rank), cmp.Compare(len(c.values[c.trait]), len(d.values[d.trait])),
		cmp.Compare(btoi(c.settings.Format == ""), btoi(d.settings.Format == "")), // JSON is the usual default
		cmp.Compare(c.title, d.title), cmp.Compare(c.expression, d.expression))
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

func (c choice) condition() string {
	values := slices.Sorted(slices.Values(c.values[c.trait]))
	switch {
	case c.rank == member:
		return draft.Member(c.expression) + " IS NOT NULL"
	case len(values) == 1:
		return c.expression + " = " + values[0]
	}
	return c.expression + " IN (" + strings.Join(values, ", ") + ")"
}

func choices(open []*profile) (list []choice) {
	for _, p := range open {
		for t, values := range p.values {
			shared := func(q *profile) bool {
				return q != p && slices.ContainsFunc(q.values[t], func(v string) bool { return slices.Contains(values, v) })
			}
			if p.counts[t] == len(p.messages) && len(values) <= maxValues && (t.rank != other || len(values) == 1) && !slices.ContainsFunc(open, shared) {
				list = append(list, choice{p, t})
			}
		}
	}
	return list
}

// order returns the forms in the order of their drivers, and gives all but the last a condition. It leaves
// out the rarest forms if it finds no condition, or if there are too many forms.
func (s *suggester) order(forms []*form) (ordered []*form) {
	slices.SortStableFunc(forms, func(a, b *form) int { return cmp.Compare(len(b.messages), len(a.messages)) })
	var open []*profile
	for i, f := range forms {
		switch {
		case i >= definition.MaxDrivers:
			s.Note(fmt.Sprintf("these messages have no driver of their own, because a type has at most %d drivers", definition.MaxDrivers), f.title)
		case f.settings.When != "":
			ordered = append(ordered, f)
		default:
			open = append(open, profileOf(f))
		}
	}
	// The pattern %/power also matches the topics that end with /relay/0/power.
	slices.SortFunc(ordered, func(a, b *form) int {
		return cmp.Or(cmp.Compare(strings.Count(b.title, "/"), strings.Count(a.title, "/")), cmp.Compare(a.title, b.title))
	})
	for len(open) > 1 {
		next := open[len(open)-1]
		if list := choices(open); len(list) == 0 {
			s.Note("these messages have no driver of their own, because no twin value or property tells them from the others", next.title)
		} else {
			best := slices.MinFunc(list, choice.compare)
			next, best.settings.When = best.profile, best.condition()
			ordered = append(ordered, next.form)
			s.Note(fmt.Sprintf("the condition of driver %d (%s) fits the recent messages; check that it also fits your other devices", len(ordered), next.title))
		}
		open = slices.DeleteFunc(open, func(p *profile) bool { return p == next })
	}
	if len(open) == 1 {
		ordered = append(ordered, open[0].form)
	}
	return ordered
}
