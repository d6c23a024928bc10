package conditions

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition/twins"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
)

// Compiled has the compiled expressions of a rule. It is immutable.
type Compiled struct {
	// Devices selects the devices of the rule. It is nil if the rule is for all devices.
	Devices *query.Query

	// An expression that the rule lacks is nil, and so is a key that is the sender of a device's message.
	when, clear, key, time *expression
}

// expression is one compiled setting of a rule.
type expression struct {
	*sql.Expression
	flag, text string
}

// Check validates a rule and compiles its expressions. It returns the rule as
// [alarm.Rule.Normalize] does. An error wraps an *alarm.RuleError.
func Check(rule alarm.Rule) (alarm.Rule, error) {
	rule, err := rule.Normalize()
	if err == nil {
		err = checkPatterns(&rule)
	}
	if err == nil {
		_, err = Compile(rule)
	}
	if err != nil {
		return alarm.Rule{}, err
	}
	return rule, nil
}

// Source returns the name that a rule's source has in SQL.
func Source(rule alarm.Rule) string { return cmp.Or(rule.Topic, sql.DevicesSource) }

// Compile compiles a normalized rule. An error wraps an *alarm.RuleError.
func Compile(rule alarm.Rule) (*Compiled, error) {
	key := rule.KeyExpression()
	if rule.WatchesDevices() {
		key = ""
	}
	c := &Compiled{}
	for _, s := range []struct {
		flag, text string
		role       sql.Role
		into       **expression
	}{
		{"when", rule.When, sql.AsCondition, &c.when}, {"clear", rule.Clear, sql.AsCondition, &c.clear},
		{"key", key, sql.AsKey, &c.key}, {"timestamp-by", rule.TimestampBy, sql.AsTime, &c.time},
	} {
		if s.text == "" {
			continue
		}
		x, err := sql.CompileExpression(s.text, Source(rule), s.role)
		if err != nil {
			return nil, ruleError(s.flag, suggestBrackets(err, s.text, func(text string) error {
				_, err := sql.CompileExpression(text, Source(rule), s.role)
				return err
			}))
		}
		*s.into = &expression{x, s.flag, s.text}
	}
	if rule.NoData != "" && !readsMessage(c.when) {
		return nil, &alarm.RuleError{Flag: "no-data", Msg: "the condition reads nothing from messages, so no message can give it a value; remove no-data, or add a rule with silent"}
	}
	var err error
	if c.Devices, err = ParseDevices(rule.Devices); err != nil {
		return nil, err
	}
	if c.Devices != nil && c.when == nil && c.key != nil {
		return nil, &alarm.RuleError{Flag: "devices", Msg: "a rule with silent cannot have both devices and key; make the key NULL for the other devices, as in CASE WHEN $twin.tags.kind = 'pump' THEN $twin.tags.site END"}
	}
	return c, nil
}

// expressions returns the expressions that the rule has.
func (c *Compiled) expressions() []*expression {
	return slices.DeleteFunc([]*expression{c.when, c.clear, c.key, c.time}, func(x *expression) bool { return x == nil })
}

// ReadsTwin reports whether an expression has a $twin column.
func (c *Compiled) ReadsTwin() bool {
	return slices.ContainsFunc(c.expressions(), func(x *expression) bool { return x.Query.ReadsTwin() })
}

// NeedsTwins reports whether the rule reads twin columns or selects devices.
func (c *Compiled) NeedsTwins() bool { return c.Devices != nil || c.ReadsTwin() }

// ParseDevices compiles the condition that selects the devices of a rule. It returns nil if the
// condition selects all devices. An error wraps an *alarm.RuleError.
func ParseDevices(text string) (*query.Query, error) {
	q, err := twins.ParseSelector(text)
	if err != nil {
		return nil, ruleError("devices", err)
	}
	if q.Where == nil {
		return nil, nil
	}
	return q, nil
}

// ruleError turns an error of one of the two compilers into an error about a setting.
func ruleError(flag string, err error) error {
	r := &alarm.RuleError{Flag: flag, Msg: err.Error()}
	if e, ok := errors.AsType[*syntax.Error](err); ok {
		if r.Line, r.Column, r.Msg = e.Line, e.Column, e.Msg; e.Expected != "" {
			r.Msg += "; expected " + e.Expected
		}
	} else if e, ok := errors.AsType[*query.Error](err); ok {
		r.Line, r.Column, r.Msg = e.Line, e.Column, e.Message
	}
	return fmt.Errorf("%w%.0w", r, err) // the admin API finds the place in the compiler's error
}
