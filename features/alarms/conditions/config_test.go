package conditions_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/features/alarms/conditions"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/config/configtest"
)

func loadConfig(t *testing.T, text string) (*config.Config, error) {
	t.Helper()
	c, err := (&config.Source{File: configtest.File(t, "hub.yaml", text), LookupEnv: func(string) (string, bool) { return "", false }}).Load()
	if err != nil {
		return nil, err
	}
	return c, c.ValidateAlarms(conditions.Check)
}

func TestAlarmRulesSurvivePrinting(t *testing.T) {
	c, err := loadConfig(t, "alarms:\n  - {name: a, when: x > 1, severity: major, timestamp_by: time, notify: [ops]}\n  - {name: b, silent: 10m}\n")
	if err != nil {
		t.Fatal(err)
	}
	var printed strings.Builder
	if err := c.Print(&printed); err != nil {
		t.Fatal(err)
	}
	if c, err = loadConfig(t, printed.String()); err != nil {
		t.Fatal(err)
	}
	if len(c.Alarms) != 2 || c.Alarms[0].Severity != "major" || c.Alarms[0].TimestampBy != "time" || c.Alarms[0].Notify[0] != "ops" || c.Alarms[1].Silent != "10m" {
		t.Errorf("rules %+v", c.Alarms)
	}
}

func TestAnInvalidAlarmRuleIsNamedWithItsLine(t *testing.T) {
	for rules, want := range map[string]string{
		"  - name: a\n    when: x >\n":                             "hub.yaml:3: alarms[0].when: line 1",
		"  - name: a\n":                                            "hub.yaml:2: alarms[0].when: the rule needs a condition",
		"  - {name: a, when: x > 1, out_of_order: 1s}\n":           "alarms[0].out_of_order: ",
		"  - {name: a, silent: 1m}\n  - {name: a, silent: 2m}\n":   "hub.yaml:3: alarms[1].name: another rule",
		"  - {name: a, when: x > 1, severity: very, notify: []}\n": "alarms[0].severity: ",
	} {
		_, err := loadConfig(t, "alarms:\n"+rules)
		configtest.WantUsage(t, err, want)
	}
}

func TestAFileOfRulesHasThreeForms(t *testing.T) {
	for _, text := range []string{"{name: r, silent: 1m}", "- {name: r, silent: 1m}", "hub: h\nalarms:\n  - {name: r, silent: 1m}"} {
		if list, err := config.ParseAlarms("f", []byte(text), conditions.Check); err != nil || len(list) != 1 || list[0].Silent != "1m" {
			t.Errorf("%q: %+v, %v", text, list, err)
		}
	}
	for text, want := range map[string]string{"": "no alarm rules", "alarms: []": "no alarm rules", "{name: r, silnt: 1m}": "silnt"} {
		_, err := config.ParseAlarms("f", []byte(text), conditions.Check)
		configtest.WantUsage(t, err, want)
	}
}
