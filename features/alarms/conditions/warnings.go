package conditions

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/fields"
	"github.com/gemello/gemello/windows/sql"
)

// maxWarnings limits the warnings about one rule.
const maxWarnings = 10

// Warnings returns the probable mistakes in a rule that [Check] has returned, such as a field that
// no recent record has. Each warning starts with the name of its setting. The sample has recent
// records of the rule's [Source], and is nil if none are known.
func Warnings(rule alarm.Rule, sample *fields.Sample) []string {
	c, err := Compile(rule, windows.NewestRules)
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
		var marked []sql.Pos
		for _, w := range x.Query.Warnings {
			add(x, w.Msg)
			marked = append(marked, w.Pos)
		}
		for _, w := range fields.Unknown(x.text, []*sql.Query{x.Query}, map[string]*fields.Sample{Source(rule): sample}) {
			field := strings.ToLower(w.Field)
			if slices.Contains(named, field) || slices.Contains(marked, sql.Pos{Line: w.Line, Column: w.Column}) {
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
	return list
}
