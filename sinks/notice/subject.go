package notice

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/internal/plural"
)

// Subject returns one line such as "[major] too-hot raised for sensor-1".
func (n *Notice) Subject() string {
	if n.Total > 1 {
		return n.Headline() + n.silentGateway()
	}

	e := n.MostUrgent()
	rule, state, name := clip(e.Rule, maxName), clip(string(e.shownState()), maxName), n.Details.nameOf(&e)
	subject := fmt.Sprintf("%s %s %s for %s", n.tag(), rule, state, name)
	switch e.cause() {
	case missingData: // the rule's name must not read as news of what the rule watches for
		subject = fmt.Sprintf("%s No data from %s for the rule %s", n.tag(), name, rule)
		if e.shownState() != alarm.Raised {
			subject += ": " + state
		}
	case silentGateway:
		subject += ", the gateway of " + plural.Count(e.sensors(), "sensor")
	case ownCondition:
	}

	if e.Flapping {
		subject += " (flapping)"
	}
	return subject
}

// silentGateway returns the end of a subject that names the first silent gateway, which explains the other alarms.
func (n *Notice) silentGateway() string {
	for _, g := range n.byUrgency() {
		if g.cause == silentGateway {
			return fmt.Sprintf(" (%s is the gateway of %s)", n.Details.nameOf(&g.first), plural.Count(g.first.sensors(), "sensor"))
		}
	}
	return ""
}

// Headline returns a subject with only rules and counts, such as "[major] too-hot: 3 alarms raised". It counts
// the alarms about missing data apart.
func (n *Notice) Headline() string {
	groups, rest := n.byUrgency(), n.Total
	var held, missing []*group
	for _, g := range groups {
		rest -= g.count
		if g.cause == missingData {
			missing = append(missing, g)
		} else {
			held = append(held, g)
		}
	}

	var parts []string
	if held != nil {
		parts = append(parts, countsOf(held))
	}
	if missing != nil {
		parts = append(parts, "No data for the rule "+countsOf(missing))
	}
	if groups[0].cause == missingData { // the severity belongs to the first part
		slices.Reverse(parts)
	}

	headline := n.tag() + " " + strings.Join(parts, "; ")
	if rest > 0 {
		headline += ", " + plural.Count(rest, "other change")
	}
	if !slices.ContainsFunc(groups, func(g *group) bool { return !g.flapping }) {
		headline += " (flapping)"
	}
	return headline
}

// countsOf returns a text such as "too-hot and 1 other rule: 3 alarms raised, 1 cleared".
func countsOf(groups []*group) string {
	byState, rules := map[alarm.State]int{}, map[string]bool{}
	for _, g := range groups {
		byState[g.state] += g.count
		rules[g.rule] = true
	}

	var counts []string
	for _, state := range shownStates() {
		switch count := byState[state]; {
		case count > 0 && counts == nil:
			counts = append(counts, plural.Count(count, "alarm")+" "+string(state))
		case count > 0:
			counts = append(counts, fmt.Sprintf("%d %s", count, state))
		}
		delete(byState, state)
	}

	unknown := 0 // the states of a newer release
	for _, count := range byState {
		unknown += count
	}
	if unknown > 0 {
		counts = append(counts, plural.Count(unknown, "other change"))
	}

	names := clip(groups[0].rule, maxName)
	if others := len(rules) - 1; others > 0 {
		names += " and " + plural.Count(others, "other rule")
	}
	return names + ": " + strings.Join(counts, ", ")
}
