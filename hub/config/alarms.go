package config

import (
	"cmp"
	"errors"
	"reflect"
	"slices"
	"strconv"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/device/alarm"
)

// AlarmCheck compiles an alarm rule. Callers pass the compiler in, because it belongs to a feature.
type AlarmCheck func(alarm.Rule) (alarm.Rule, error)

// ValidateAlarms checks the alarm rules, except for the sinks and topics that they name.
func (c *Config) ValidateAlarms(check AlarmCheck) error {
	names := map[string]bool{}
	for i, rule := range c.Alarms {
		if _, err := check(rule); err != nil {
			return c.AlarmError(i, err)
		}
		if names[rule.Name] {
			return c.AlarmError(i, &alarm.RuleError{Flag: "name", Msg: "another rule has the same name; give each rule its own name"})
		}
		names[rule.Name] = true
	}
	return nil
}

// AlarmError returns the error of the alarm rule with the given index as a usage error, which says
// where in the configuration the rule is.
func (c *Config) AlarmError(i int, err error) error {
	item := "alarms[" + strconv.Itoa(i) + "]"
	key, text := item, item+": "+err.Error()
	if wrong, ok := errors.AsType[*alarm.RuleError](err); ok {
		key = item + "." + wrong.Key()
		named := *wrong
		named.Flag = key
		text = named.Error()
	}
	if origin := cmp.Or(c.Origin[key], c.Origin[item]); origin != "" {
		text = origin + ": " + text
	}
	return Usagef("%s", text)
}

// ParseAlarms reads a configuration file's alarms section, a bare list of rules or a single rule.
func ParseAlarms(file string, text []byte, check AlarmCheck) ([]alarm.Rule, error) {
	root, err := ParseYAML(file, text)
	if err != nil {
		return nil, err
	}
	c := &Config{Origin: map[string]string{}}
	if root != nil && root.Kind == yaml.MappingNode {
		list := &yaml.Node{Kind: yaml.SequenceNode, Content: []*yaml.Node{root}, Line: root.Line}
		for pair := range slices.Chunk(root.Content, 2) {
			if pair[0].Value == "alarms" {
				list = pair[1]
			}
		}
		root = list
	}
	if root != nil {
		if err := DecodeLeafOrStruct(file, "alarms", root, reflect.ValueOf(&c.Alarms).Elem(), c.Origin); err != nil {
			return nil, err
		}
	}
	if len(c.Alarms) == 0 {
		return nil, Usagef("%s contains no alarm rules", file)
	}
	return c.Alarms, c.ValidateAlarms(check)
}
