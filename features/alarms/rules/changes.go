package rules

import (
	"cmp"
	"fmt"
	"reflect"
	"strings"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/internal/shellword"
)

// Option is one option of a rule, as text.
type Option struct {
	Name  string // the JSON name, such as timestampBy
	Flag  string // such as timestamp-by
	Value string // empty if the option is not set
}

// OptionsOf returns all options of a rule except its name, in the order of their declaration.
func OptionsOf(rule *alarm.Rule) (options []Option) {
	for field, value := range reflect.ValueOf(rule).Elem().Fields() {
		if field.Tag.Get("usage") == "" {
			continue
		}
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		o := Option{Name: name, Flag: strings.ReplaceAll(field.Tag.Get("yaml"), "_", "-"), Value: value.String()}
		if list, ok := value.Interface().([]string); ok {
			o.Value = strings.Join(list, ",")
		}
		options = append(options, o)
	}
	return options
}

// Change is an option in which two versions of a rule differ.
type Change struct {
	Option string `json:"option"` // Option.Name
	From   string `json:"from"`
	To     string `json:"to"`
}

// Compare returns the options in which two rules differ.
func Compare(old, next *alarm.Stored) []Change {
	changes := []Change{}
	before := OptionsOf(&old.Rule)
	for i, o := range OptionsOf(&next.Rule) {
		if o.Value != before[i].Value {
			changes = append(changes, Change{Option: o.Name, From: before[i].Value, To: o.Value})
		}
	}
	return changes
}

// editWarnings returns the effects of an edit that a user may not expect. An edit replaces the whole
// rule, so an option that the user forgot to repeat is gone.
func editWarnings(old, next *alarm.Rule) (warnings []string) {
	switch {
	case old.Topic != next.Topic:
		warnings = append(warnings, fmt.Sprintf("topic: the source changes from %s to %s, which clears the rule's active alarms",
			cmp.Or(old.Topic, "devices"), cmp.Or(next.Topic, "devices")))
	case old.KeyExpression() != next.KeyExpression():
		warnings = append(warnings, fmt.Sprintf("key: the key changes from %s to %s, which clears the rule's active alarms", old.KeyExpression(), next.KeyExpression()))
	}
	if len(old.Notify) > 0 && len(next.Notify) == 0 {
		warnings = append(warnings, fmt.Sprintf("notify: the rule no longer notifies anybody; to keep the notifications, repeat --notify %s", shellword.Quote(strings.Join(old.Notify, ","))))
	}
	return warnings
}
