package cases

import (
	"fmt"
	"reflect"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/conditions"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/windows"
)

// rule reads the keys that a rule has in the configuration file, and the key file. They replace the keys of
// the rule that the case inherits or finds in the file, so that a case can vary one setting.
func (r *reader) rule(c *Case, n *yaml.Node) error {
	if n.Kind != yaml.MappingNode {
		return r.wrong(n, "rule", n.Value, "the keys of an alarm rule, such as {when: temperature > 30} or {file: rules.yaml, name: too-hot}")
	}
	var rule alarm.Rule
	if c.Rule != nil {
		rule = *c.Rule
	}
	own, load := &yaml.Node{Kind: yaml.MappingNode, Line: n.Line}, false
	err := r.each(n, append(config.FieldNames(reflect.TypeOf(rule)), "file"), func(key string, v *yaml.Node) (err error) {
		switch load = load || key == "file" || key == "name"; key {
		case "file":
			c.ruleFile, err = r.text(key, v)
		case "name":
			rule.Name, err = r.text(key, v)
		default:
			own.Content = append(own.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: key, Line: v.Line}, v)
		}
		return err
	})
	if err != nil {
		return err
	}
	if load && c.ruleFile != "" {
		file, err := r.path(n, c.ruleFile)
		if err != nil {
			return err
		}
		if rule, err = loadRule(file, rule.Name); err != nil {
			return fmt.Errorf("%s:%d: rule: %w", r.file, n.Line, err)
		}
	}
	c.Rule = &rule
	return config.DecodeNode(r.file, "rule.", own, reflect.ValueOf(c.Rule).Elem(), map[string]string{})
}

// loadRule returns a rule of a file that "gemello alarm apply -f" reads. The only rule needs no name.
func loadRule(file, name string) (alarm.Rule, error) {
	text, err := textfile.Text(file, textfile.HashComments)
	if err != nil {
		return alarm.Rule{}, err
	}
	rules, err := config.ParseAlarms(file, text, conditions.Check)
	if err != nil {
		return alarm.Rule{}, err
	}
	var names []string
	for _, rule := range rules {
		if names = append(names, rule.Name); rule.Name == name || name == "" && len(rules) == 1 {
			return rule, nil
		}
	}
	return alarm.Rule{}, fmt.Errorf("set the key 'name' to one of the rules of %s: %s", file, strings.Join(names, ", "))
}

func (r *reader) time(key string, n *yaml.Node) (windows.Tick, error) {
	text, err := r.text(key, n)
	if err != nil {
		return 0, err
	}
	t, ok := windows.ParseTime(text)
	if !ok {
		return 0, r.wrong(n, key, text, "a time such as 2026-01-02T10:00:00Z")
	}
	return t, nil
}
