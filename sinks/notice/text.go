package notice

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/internal/plainjson"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/printable"
)

// Limits of the parts of a text, in bytes.
const (
	maxName     = 80  // of a rule, a field, a user, or a key in a subject or a list
	maxValue    = 200 // of one value
	maxSentence = 900 // of a description or a note, which keeps a line within the limit of SMTP
)

func (n *Notice) tag() string {
	if n.Test {
		return "[test]"
	}
	return "[" + clip(string(n.MostUrgent().Severity), maxName) + "]"
}

func (n *Notice) countRules() int {
	rules := map[string]bool{}
	for k := range n.groups {
		rules[k.rule] = true
	}
	return len(rules)
}

// Link returns the address of the console's page for the notice, or "" if there is no console.
func (n *Notice) Link() string {
	if n.Test || n.countRules() > 1 {
		return n.ListLink()
	}
	if n.Total > 1 {
		return n.link("?rule=" + escape(n.Last.Rule))
	}
	return n.LinkTo(&n.Last)
}

// ListLink returns the address of the list of all alarms, or "" if there is no console.
func (n *Notice) ListLink() string { return n.link("") }

// LinkTo returns the address of an event's alarm, or "" if there is no console.
func (n *Notice) LinkTo(e *Event) string {
	return n.link("?rule=" + escape(e.Rule) + "&key=" + escape(e.Key))
}

func (n *Notice) link(query string) string {
	if n.Console == "" {
		return ""
	}
	return strings.TrimRight(n.Console, "/") + "/#/alarms" + query
}

// escape also escapes dots, because mail programs leave a final dot out of a link.
func escape(text string) string {
	return strings.NewReplacer("+", "%20", ".", "%2E").Replace(url.QueryEscape(text[:min(len(text), alarm.MaxKeyBytes)]))
}

// Text returns the details as plain text, followed by the link. The details have about limit bytes
// at most.
func (n *Notice) Text(limit int) string {
	t := &text{Details: &n.Details, limit: limit}
	if n.Total == 1 {
		t.describe(&n.Last)
	} else {
		t.summarize(n)
	}
	if link := n.Link(); link != "" {
		t.WriteString("\n" + link + "\n")
	}
	return t.String()
}

// text collects lines up to a limit.
type text struct {
	strings.Builder
	*Details
	limit int
}

// linef adds a line if it fits, and reports whether it did.
func (t *text) linef(format string, args ...any) bool {
	line := fmt.Sprintf(format, args...) + "\n"
	if t.Len()+len(line) > t.limit {
		return false
	}
	t.WriteString(line)
	return true
}

// describe adds all that is known about one event.
func (t *text) describe(e *Event) {
	condition, description := t.explanation(e)
	if description != "" {
		t.linef("%s\n", clip(description, min(maxSentence, t.limit/3)))
	}
	width, device := len("Severity:"), t.deviceOf(e)
	if condition != "" {
		width = len("Condition:")
	}
	field := func(label, value string) {
		if value != "" {
			t.linef("%-*s %s", width, clip(label, maxName)+":", clip(value, maxSentence))
		}
	}
	field("Rule", e.Rule)
	field("Condition", condition)
	if e.DeviceID == nil || *e.DeviceID != e.Key {
		field("Key", e.Key)
	}
	if e.DeviceID != nil {
		field("Device", labeled(device.Label, *e.DeviceID))
	}
	for _, tag := range device.Tags {
		field(tag[0], tag[1])
	}
	field("Severity", string(e.Severity))
	field("State", string(e.shownState()))
	field("Time", t.time(e.Time))
	if e.State != alarm.Raised || e.Reminder > 0 {
		field("Raised", t.time(e.Since))
	}
	if e.Reminder > 0 || e.Escalated {
		field("Reason", "nobody has acknowledged the alarm")
	}
	field("Reason", explain(e.Reason))
	field("By", e.By+e.ClearedBy)
	field("Note", e.Note)
	if e.Flapping {
		field("Flapping", fmt.Sprintf("raised %d or more times within an hour", alarm.FlapRaises))
	}
	list := func(heading string, values []byte) {
		for i, value := range t.valuesOf(e, values) {
			if i == 0 {
				t.linef("%s:", heading)
			}
			t.linef("  %s", value)
		}
	}
	switch {
	case e.Present != nil:
		list("Present values, from "+t.time(e.PresentAt), e.Present)
		list("Values at the raise", e.Values)
	case e.Reminder > 0 || e.Escalated:
		list("Values at the raise (no newer ones have arrived)", e.Values)
	default:
		list("Values", e.Values)
	}
}

// summarize adds the counts by rule, and as many events as fit.
func (t *text) summarize(n *Notice) {
	limit := t.limit
	t.limit /= 2
	groups, described := n.byUrgency(), map[string]bool{}
	for i, g := range groups {
		title, remark := g.first.title(), ""
		if g.cause == silentGateway {
			remark = " for gateways, whose sensors have their own alarms"
		}
		if g.flapping {
			remark += " (flapping)"
		}
		if !t.linef("[%s] %s: %d %s%s", clip(string(g.first.Severity), maxName), title, g.count, clip(string(g.state), maxName), remark) {
			fmt.Fprintf(t, "... and %s\n", plural.Count(len(groups)-i, "more count"))
			break
		}
		condition, description := t.explanation(&g.first)
		for _, line := range []string{condition, description} {
			if line != "" && !described[title] {
				t.linef("  %s", clip(line, min(maxSentence, limit/8)))
			}
		}
		described[title] = true
	}
	t.WriteString("\n")
	t.limit = limit
	t.list(n)
}

// list adds as many events as fit, by their causes and then in the order of the topic. The newest event is always
// shown, because it is the present state of an alarm that flaps.
func (t *text) list(n *Notice) {
	earlier := slices.Clone(n.Events)
	if n.keptLast {
		earlier = earlier[:len(earlier)-1]
	}
	slices.SortStableFunc(earlier, func(a, b Event) int { return int(a.cause()) - int(b.cause()) })

	last := t.lineOf(&n.Last)
	room := t.limit - t.Len() - len(last)
	var before, after []string // the newest event
	for i := range earlier {
		line := t.lineOf(&earlier[i]) + "\n"
		room -= len(line)
		if room < 0 {
			break
		}
		if earlier[i].cause() <= n.Last.cause() {
			before = append(before, line)
		} else {
			after = append(after, line)
		}
	}

	more := n.Total - 1 - len(before) - len(after)
	t.WriteString(strings.Join(before, ""))
	if more > 0 && after == nil {
		fmt.Fprintf(t, "... %d more, and last:\n", more)
	}
	t.WriteString(last + "\n" + strings.Join(after, ""))
	if more > 0 && after != nil {
		fmt.Fprintf(t, "... and %d more\n", more)
	}
}

// title returns the rule of an event, or that the rule lacks data.
func (e *Event) title() string {
	if e.cause() == missingData {
		return "No data for the rule " + clip(e.Rule, maxName)
	}
	return clip(e.Rule, maxName)
}

// lineOf returns an event as one line of a list.
func (d *Details) lineOf(e *Event) string {
	line := fmt.Sprintf("%s  %s %s for %s", d.time(e.Time), clip(e.Rule, maxName), clip(string(e.shownState()), maxName), d.nameOf(e))
	if e.cause() == missingData {
		line = fmt.Sprintf("%s  No data from %s for the rule %s: %s", d.time(e.Time), d.nameOf(e), clip(e.Rule, maxName), clip(string(e.shownState()), maxName))
	}
	for _, tag := range d.deviceOf(e).Tags {
		line += ", " + clip(tag[0]+" "+tag[1], maxName)
	}
	details := strings.Join(d.valuesOf(e, e.Values), ", ")
	switch {
	case e.State == alarm.Acknowledged || e.Reason == alarm.Manual:
		details = strings.TrimSuffix("by "+e.By+e.ClearedBy+": "+e.Note, ": ")
	case e.Reason != "" && e.Reason != alarm.NoData:
		details = explain(e.Reason)
	case e.Present != nil:
		details = fmt.Sprintf("at %s: %s; at the raise: %s", d.time(e.PresentAt), strings.Join(d.valuesOf(e, e.Present), ", "), details)
	}
	if details != "" {
		line += " (" + clip(details, maxValue) + ")"
	}
	return line
}

func explain(r alarm.Reason) string {
	switch r {
	case alarm.DeviceDeleted:
		return "the device was deleted"
	case alarm.DeviceLeft:
		return "the rule no longer selects the device"
	case alarm.DeviceDisabled:
		return "the device was disabled"
	case alarm.RuleDeleted:
		return "the rule was deleted"
	case alarm.RuleChanged:
		return "the rule got another topic or key, or no longer watches for missing data"
	case alarm.NoData:
		return "no data: the rule gets no usable values"
	case alarm.Manual:
		return "a person cleared the alarm"
	case alarm.TimedOut:
		return "the condition has not been seen for a while"
	}
	return string(r)
}

// valuesOf returns each of an event's values as "NAME = JSON UNIT", sorted by name.
func (d *Details) valuesOf(e *Event, object []byte) (lines []string) {
	var values map[string]json.RawMessage
	if json.Unmarshal(object, &values) != nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		isLast := (name == "lastMessage" && values["silent"] != nil) || (name == "lastValue" && values["noData"] != nil)
		if isLast && string(values[name]) == "null" {
			lines = append(lines, name+" = unknown (none since the hub last began to watch for it)")
			continue
		}
		var last time.Time
		if isLast && d.Zone != "" && json.Unmarshal(values[name], &last) == nil {
			lines = append(lines, name+" = "+d.time(last))
			continue
		}
		// Encoding the value again turns escapes such as \u003c into the characters.
		decoder := json.NewDecoder(bytes.NewReader(values[name]))
		decoder.UseNumber()
		var value any
		var b strings.Builder
		if decoder.Decode(&value) == nil && plainjson.NewEncoder(&b).Encode(rounded(value)) == nil {
			line := clip(name, maxName) + " = " + clip(strings.TrimSpace(b.String()), maxValue)
			if unit := d.deviceOf(e).Units[strings.ToLower(name)]; unit != "" && value != nil {
				line += " " + clip(unit, maxName)
			} else if value == nil && bytes.Equal(object, e.Present) {
				line += " (no usable value)"
			}
			lines = append(lines, line)
		}
	}
	return lines
}

// rounded limits a fraction to 15 significant digits, which hides the errors of binary arithmetic.
func rounded(value any) any {
	number, _ := value.(json.Number)
	if f, err := number.Float64(); err == nil && f != math.Trunc(f) {
		value, _ = strconv.ParseFloat(strconv.FormatFloat(f, 'g', 15, 64), 64)
	}
	return value
}

// clip returns text as one line of about limit bytes at most, with control characters spelled out.
func clip(text string, limit int) string {
	if text = printable.Text(text); len(text) <= limit {
		return text
	}
	for !utf8.RuneStart(text[limit]) {
		limit--
	}
	return text[:limit] + "..."
}
