package suggest

import (
	"regexp"
	"slices"
	"strings"

	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/unwrap"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/windows"
)

var (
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
		_ = b.Each(f.settings.Each) // the events before a limit suffice
		last = lastElement(outer[i])
	}
	if i := slices.IndexFunc(last, isTime); i >= 0 && b.Several {
		f.ownTime = last[i].title()
	}
	if pairs := pairsOf(last); pairs != nil && b.Several { // outside a list, a name more likely names the device
		f.title, f.settings.Pairs = f.title+" in pairs of "+pairs.Name+" and "+pairs.Value[0], pairs
		_ = b.Join(&f.settings, map[string]bool{strings.ToLower(f.ownTime): true}, arrival) // a message without events gets a note
	}
	return b.Events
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
	for _, name := range []string{"n", "_field", "name", "key", "tag", "variable", "id", "type"} {
		if value >= 0 && slices.ContainsFunc(leaves, func(l leaf) bool { return l.title() == name && l.value.Kind() == windows.String }) {
			return &definition.Pairs{Name: name, Value: []string{values[leaves[value].title()]}}
		}
	}
	return nil
}
