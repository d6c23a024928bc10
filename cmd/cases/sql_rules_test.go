package cases

import (
	"strings"
	"testing"
)

func TestACaseNamesItsSQLRules(t *testing.T) {
	const query = "query: SELECT MAX(v) AS m FROM s GROUP BY TumblingWindow(day, 1)\ninputs: [{v: 95}, {v: unavailable}]\n"
	for _, text := range []string{
		query + "expect: [{m: unavailable}]\n",
		"rule: {when: a > b}\ndevice: d\ninputs: [{a: '9', b: '10'}]\nexpect: [{state: raised}]\n",
	} {
		if got := runRuleCase(t, text); !strings.HasPrefix(got, "differs") || !strings.Contains(got, `add "rules: 4"`) {
			t.Errorf("%s: under the newest rules: %s", text, got)
		}
		if got := runRuleCase(t, text+"rules: 4\n"); got != "" {
			t.Errorf("%s: under the older rules: %s", text, got)
		}
	}
	if got := runRuleCase(t, query+"expect: [{m: 1}]\n"); !strings.HasPrefix(got, "differs") || strings.Contains(got, "SQL rules") {
		t.Errorf("a case that fails under all rules: %s", got)
	}
	for _, version := range []string{"0", "99", "new", "[4]"} {
		if _, err := parseYAML("F", []byte("rules: "+version), nil); err == nil || !strings.Contains(err.Error(), "a version of the SQL rules") {
			t.Errorf("rules: %s: %v", version, err)
		}
	}
}
