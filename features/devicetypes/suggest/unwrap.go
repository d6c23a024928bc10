package suggest

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/draft"
	"github.com/gemello/gemello/features/devicetypes/unwrap"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/windows"
)

var (
	alphanumeric = regexp.MustCompile(`[\pL\pN]+`)
	plainPath    = regexp.MustCompile(`^[\w-]{1,30}(\.[\w-]{1,30}){0,3}$`)
	readingsName = regexp.MustCompile(`(?i)^(readings|measurements|metrics|samples|records|values|data)$`)
	pairDetail   = regexp.MustCompile(`^(bn|bt|u|unit|q|timestamp)$`) // such members describe a pair, and are no fields
)

// unwrapJSON gives a form the settings each and pairs that a message needs, and returns the message's events.
func unwrapJSON(f *form, b unwrap.Batch, arrival windows.Tick) []payload.Event {
	outer := leavesOf(b.Events[0].JSON, maxLeaves)
	last := leavesOf(b.Events[len(b.Events)-1].JSON, maxLeaves) // SenML may begin with base fields alone
	if i := slices.IndexFunc(outer, isReadings); i >= 0 {
		f.title, f.settings.Each = "JSON with the array "+outer[i].title(), outer[i].title()
		_ = b.Each(f.settings.Each, nil) // the events before a limit suffice
		last = lastElement(outer[i])
	}
	if i := slices.IndexFunc(last, isTime); i >= 0 && b.Several {
		f.ownTime = last[i].title()
	}
	pairs := pairsOf(last)
	if pairs == nil && hasMember(outer, "bn") && hasMember(last, "v") { // SenML whose base name is the whole name
		pairs = &definition.Pairs{Name: "n", Value: []string{"v"}}
	}
	if pairs != nil && b.Several { // outside a list, a name more likely names the device
		f.title, f.settings.Pairs = f.title+" in pairs of "+pairs.Name+" and "+pairs.Value[0], pairs
		_ = b.Join(&f.settings, map[string]bool{strings.ToLower(f.ownTime): true, "bn": true, "u": true}, arrival, "") // a message without events gets a note
	}
	return b.All()
}

// separatePairs makes several columns of a name that one device sends with several values of a member, such
// as SenML's base name. In LwM2M, the name 5700 is a temperature below /3303/0/, and a humidity below /3304/0/.
func separatePairs(f *form, member string) {
	first, ambiguous := map[[2]string]string{}, map[string]bool{}
	details := map[*leaf]string{}
	for _, m := range f.messages {
		for _, event := range m.events {
			at := slices.IndexFunc(event, func(l leaf) bool { return l.title() == member && l.value.Kind() == windows.String })
			if at < 0 || !draft.Usable(event[at].value.Str()) {
				continue
			}
			detail := event[at].value.Str()
			for i, l := range event {
				key := [2]string{m.Device, l.title()}
				first[key], details[&event[i]] = cmp.Or(first[key], detail), detail
				ambiguous[l.title()] = ambiguous[l.title()] || first[key] != detail
			}
		}
	}
	for l, detail := range details {
		if ambiguous[l.title()] && !pairDetail.MatchString(l.title()) && !isTime(*l) {
			l.measurement, l.measuredIn = detail, member
		}
	}
}

func hasMember(leaves []leaf, title string) bool {
	return slices.ContainsFunc(leaves, func(l leaf) bool { return l.title() == title })
}

func isTime(l leaf) bool { return timeName.MatchString(l.title()) }

// isReadings reports whether a member is an array of readings, as opposed to the channels of a meter, for example.
func isReadings(l leaf) bool {
	element := lastElement(l)
	return slices.ContainsFunc(element, isTime) || pairsOf(element) != nil || (element != nil && readingsName.MatchString(l.name()))
}

// lastElement returns the values in the last object of an array that the setting each can name, or nil.
func lastElement(l leaf) []leaf {
	if l.value.Kind() != windows.Array || len(l.value.Array()) == 0 || !plainPath.MatchString(l.title()) {
		return nil
	}
	return leavesOf(jsontext.AppendValue(nil, &l.value.Array()[len(l.value.Array())-1]), maxLeaves)
}

// pairsOf returns nil unless an event looks like a pair.
func pairsOf(leaves []leaf) *definition.Pairs {
	values := map[string]string{"v": "v", "vs": "v", "vb": "v", "value": "value", "val": "val", "_value": "_value"}
	value := slices.IndexFunc(leaves, func(l leaf) bool { return values[l.title()] != "" })
	for _, name := range []string{"n", "_field", "name", "key", "tag", "tagname", "variable", "id", "type"} {
		if value >= 0 && slices.ContainsFunc(leaves, func(l leaf) bool { return l.title() == name && l.value.Kind() == windows.String }) {
			return &definition.Pairs{Name: name, Value: []string{values[leaves[value].title()]}}
		}
	}
	return nil
}
