package cases

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestACaseGivesAndExpectsTheStateOfActors(t *testing.T) {
	const code = `function onMessage(self, row) { self.state.n = (self.state.n ?? 0) + 1; console.log('n is', self.state.n); }
		function onTimer(self, name) { self.setTimer(name, 1000); }`
	const head = "query: SELECT * INTO o FROM actor.count(devices PARTITION BY deviceId)\nfunctions: {count: count.js}\n" +
		"arrival_by: at\ninputs: [{deviceId: a, at: 2026-01-02T10:00:00Z}]\n"
	const started = head + "state: [{key: a, state: {n: 4}, timers: {t: 2026-01-02T11:00:00Z}}]\n"
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "count.js"), []byte(code), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		text           string
		update, passes bool
		prints         string
	}{
		{text: started + "expect_state: [{key: a, state: {n: 5}}]", passes: true, prints: `count "a": n is 5`},
		{text: started + "expect_state: [{actor: count, key: a, state: {n: 5}, timers: {t: 2026-01-02T11:00:01Z}}]", passes: true},
		{text: started + "expect_state: [{key: a, state: {n: 5}, timers: {}}]", prints: "timers is {"},
		{text: strings.Replace(started, "arrival_by: at\n", "", 1) + "expect_state: [{key: a, state: {n: 5}}]", passes: true},
		{text: head + "expect_state: [{key: a, state: {n: 5}}]", prints: `state is {"n":1}, expected {"n":5}`},
		{text: head + "expect_state: []", prints: "the final state: 0 rows missing (-), 1 row unexpected"},
		{text: head + "expect_state: end.jsonl", update: true, passes: true, prints: "written: "},
		{text: head + "state: end.jsonl\nexpect_state: [{key: a, state: {n: 2}}]", passes: true},
		{text: head + "state: [{key: a, n: 4}]\nexpect: []", prints: "line 5"},
		{text: head + "state: [{key: a, state: 4}]\nexpect: []", prints: "must be a JSON object"},
		{text: "query: SELECT a FROM t\ninputs: []\nexpect_state: []", prints: "has no actor"},
		{text: "rule: {when: a > 1}\ninputs: []\nexpect: []\nexpect_state: []", prints: "applies only to a query"},
	} {
		list, err := parseYAML(filepath.Join(dir, "case.yaml"), []byte(c.text), nil)
		if err != nil {
			t.Fatal(err)
		}
		var printed strings.Builder
		o := list[0].Run(Options{Update: c.update})
		if err := o.Print(&printed); err != nil || o.Passed() != c.passes || !strings.Contains(printed.String(), c.prints) {
			t.Errorf("%s\npassed: %t, %v\n%s", c.text, o.Passed(), err, &printed)
		}
	}
}
