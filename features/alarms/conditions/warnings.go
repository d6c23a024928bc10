package conditions

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/fields"
	"github.com/gemello/gemello/sql/syntax"
)

// maxWarnings limits the warnings about one rule.
const maxWarnings = 10

// Warnings returns the probable mistakes in a rule that [Check] has returned, such as a field that
// no recent record has. Each warning starts with the name of its setting. The sample has recent
// records of the rule's [Source], and is nil if none are known.
func Warnings(rule alarm.Rule, sample *fields.Sample) []string {
	c, err := Compile(rule)
	if err != nil {
		return nil
	}
	var list, named []string
	add := func(x *expression, text string) {
		if text = x.flag + ": " + text; len(list) < maxWarnings && !slices.Contains(list, text) {
			list = append(list, text)
		}
	}
	for _, x := range c.expressions() {
		if name := quotedName(x.text); name != "" {
			add(x, fmt.Sprintf("'%.100s' is a text and not a field; write [%.100[1]s] for the field", name))
		}
		if x == c.time && namesNumber(x, sample) {
			add(x, fmt.Sprintf("%.100s is a number in the recent records, so the rule skips them; for a Unix time, write DATEADD(second, %.100[1]s, '1970-01-01T00:00:00Z'), or the same with millisecond", x.text))
		}
		var marked []syntax.Pos
		for _, w := range x.Query.Warnings {
			add(x, w.Message)
			marked = append(marked, syntax.Pos{Line: w.Line, Column: w.Column})
		}
		for _, w := range fields.Unknown(x.text, []*sql.Query{x.Query}, map[string]*fields.Sample{Source(rule): sample}) {
			field := strings.ToLower(w.Field)
			if slices.Contains(named, field) || slices.Contains(marked, syntax.Pos{Line: w.Line, Column: w.Column}) {
				continue
			}
			named = append(named, field)
			if x == c.key && rule.PerDevice() {
				add(x, "the recent records of "+rule.Topic+" have no field deviceId, so the rule skips them; set key to the field that tells the alarms apart")
			} else {
				add(x, w.Message)
			}
		}
	}
	for _, x := range []*expression{c.when, c.clear} {
		condition := newCondition(x)
		if paths := condition.paths(); rule.Remember == "" && sample != nil && sample.Apart(paths) {
			var names []string
			for _, path := range paths {
				names = append(names, syntax.PathText(path))
			}
			add(x, fmt.Sprintf("no recent message has all of the fields %.200s, and a missing field is NULL; "+
				"to use the last value of each field, set remember, such as 1h", strings.Join(names, ", ")))
		}
	}
	if rule.Remember == alarm.Forever && !rule.PerDevice() && readsMessage(c.key) {
		add(c.key, "with remember forever, the hub never forgets a key, so messages with ever new keys use up its memory; set a duration, such as 30d")
	}
	if c.key != nil && c.key.Query.ReadsTwin() && !readsOnlyTwin(c.key) && rule.ClearAfter == "" {
		add(c.key, "the key combines the twin with other values, so an alarm stays active under its old key when the twin changes; end such an alarm with gemello alarm clear")
	}
	return list
}

// StartWarnings says which fields a rule cannot take from the latest values when it starts. off says that the hub
// has none.
func StartWarnings(rule alarm.Rule, off bool) []string {
	reason := CannotStartFromLatest(&rule)
	if reason == "" && off {
		reason = "the hub keeps no latest values at the moment"
	}
	var names []string
	for _, f := range Fields(rule) {
		names = append(names, f.Name)
	}
	if rule.Remember == "" || reason == "" || len(names) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("remember: a new rule has no last values of %.200s until they are sent again, because %s", strings.Join(names, ", "), reason)}
}

// MemoryWarnings says for how many of a hub's devices a rule has no room in maxBytes, the memory for alarms.
// others are the hub's rules, with which the rule shares its last values.
func MemoryWarnings(rule alarm.Rule, others []alarm.Stored, devices, maxBytes int64) (list []string) {
	if !rule.WatchesDevices() {
		return nil
	}
	warn := func(flag, what string, room int64, loss string) {
		if room < devices {
			list = append(list, fmt.Sprintf("%s: the memory for alarms (%d MiB) has room for the %s of about %d devices, but the hub has %d; %s, "+
				"so select fewer devices or raise limits.total_memory", flag, maxBytes>>20, what, room, devices, loss))
		}
	}
	if rule.Remember != "" {
		shared := map[string]bool{}
		for _, r := range append(slices.Clip(others), alarm.Stored{Rule: rule}) {
			if r.Remember != "" && r.WatchesDevices() {
				for _, f := range Fields(r.Rule) {
					shared[syntax.PathText(f.Path)] = true
				}
			}
		}
		warn("remember", "last values", tracker.RoomForLastValues(usualLastBytes*len(shared), maxBytes), "the missing fields of further devices are NULL")
	}
	if rule.NoData != "" && rule.Devices == "" {
		watching := 1
		for i := range others {
			if r := &others[i]; r.NoData != "" && r.Name != rule.Name && r.WatchesDevices() && r.Devices == "" {
				watching++
			}
		}
		warn("no-data", "times of the last values", tracker.RoomForNoData(watching, maxBytes), "further devices are not watched")
	}
	if flag := "remind"; rule.Remind != "" || rule.Escalate != "" {
		if rule.Remind == "" {
			flag = "escalate"
		}
		warn(flag, "active alarms", tracker.RoomForAlarms(&rule, maxBytes), "further alarms are not raised")
	}
	return list
}
