package twins

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/windows"
)

// ParseSelector parses a device query condition that can be decided from the twin history, which has
// the IDs and twins of devices, but nothing else of their identities.
func ParseSelector(text string) (*query.Query, error) {
	const readable = "use deviceId, modelId, tags or properties"
	q, err := query.ParseCondition(text)
	switch {
	case err != nil:
		return nil, err
	case q.From != query.Devices:
		return nil, fmt.Errorf("the condition must select devices, not modules; remove its FROM clause%.0w", device.ErrArgument)
	case q.ReadsLatest():
		return nil, fmt.Errorf("the condition cannot read latest values; %s%.0w", readable, device.ErrArgument)
	}
	for _, u := range q.Uses() {
		switch u.Field() {
		case query.FieldDeviceID, query.FieldModelID, query.FieldTags, query.FieldProperties, query.FieldVersion, query.FieldETag:
		default:
			return nil, fmt.Errorf("the condition cannot read %s; %s%.0w", u, readable, device.ErrArgument)
		}
	}
	return q, nil
}

// Selection says whether a device exists, and which of a table's selectors select it. The zero
// Selection is that of a device that does not exist.
type Selection string

// Exists reports whether the device exists.
func (s Selection) Exists() bool { return s != "" }

// Selectors that every table has.
const (
	Everything = -1 // selects each device that exists
	Nothing    = -2
)

// Has reports whether the selector with an index in Options.Selectors selects the device.
func (s Selection) Has(selector int) bool {
	if selector == Everything {
		return s.Exists()
	}
	return selector >= 0 && selector < len(s) && s[selector] == '1'
}

// appendSelection appends a Selection as a JSON string: a digit for each selector, and a final dot so
// that the Selection is not empty.
func (t *Table) appendSelection(dst []byte, key string, twin *device.Twin) []byte {
	if twin == nil {
		return append(dst, `""`...)
	}
	dst = append(dst, '"')
	var source query.Source
	isModule := strings.Contains(key, "\x00") // its device decides, so any selector may select it
	for _, q := range t.o.Selectors {
		if source == nil {
			source = query.TwinOf(key, twin)
		}
		if dst = append(dst, '0'); isModule || q.Match(source) {
			dst[len(dst)-1] = '1'
		}
	}
	return append(dst, `."`...)
}

// Selection returns the selection of a device in a table with selectors and without scratch space.
func (t *Table) Selection(deviceID string) Selection {
	r := t.numbered[t.owners.get(deviceID)]
	if r == nil {
		return ""
	}
	return Selection(r.values[len(r.values)-1].Str())
}

// EachDistinct calls visit once for all twins that share their columns and selection. The table must be as for Selection.
func (t *Table) EachDistinct(visit func([]windows.Value, Selection)) {
	for _, r := range t.numbered {
		if r != nil {
			visit(r.values[:len(t.o.Paths)], Selection(r.values[len(r.values)-1].Str()))
		}
	}
}

// NeededBy reports whether an alarm rule needs the twin history: to read twins, to select devices, or
// to learn of the devices that have never sent a message.
func NeededBy(r *alarm.Rule) bool {
	return ListsDevices(r) || mentionsTwin(r.When, r.Clear, r.Key, r.TimestampBy)
}

// ListsDevices reports whether an alarm rule must be told of every device.
func ListsDevices(r *alarm.Rule) bool {
	return r.Devices != "" || (r.WatchesSilence() && r.WatchesDevices())
}

// mentionsTwin also reports true for a string constant such as '$twin', which does no harm. It saves
// each node from compiling all rules.
func mentionsTwin(expressions ...string) bool {
	return slices.ContainsFunc(expressions, func(text string) bool { return strings.Contains(strings.ToLower(text), "$twin") })
}
