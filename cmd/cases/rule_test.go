package cases

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func runRuleCase(t *testing.T, text string) string {
	t.Helper()
	dir := put(t, map[string]string{"case.yaml": text})
	return strings.ReplaceAll(strings.Join(runFile(t, filepath.Join(dir, "case.yaml"), Options{}), ""), dir+string(filepath.Separator), "")
}

func TestTheExamplesOfRulesHold(t *testing.T) {
	files, err := Find("../../examples/alarms")
	if err != nil || len(files) != 2 {
		t.Fatalf("%v, %v", files, err)
	}
	for _, file := range files {
		if got := strings.Join(runFile(t, file, Options{}), ""); got != "" {
			t.Error(got)
		}
	}
}

func TestCasesOfRulesThatPass(t *testing.T) {
	got := runRuleCase(t, `
rule: {when: t > 30}
device: d
cases:
  - name: without times
    inputs: [{t: 31}, {t: 20}]
    expect: [{state: raised, values: {t: 31}, time: "2000-01-01T00:00:00.001Z"}, {state: cleared, values: {t: 20}, time: "2000-01-01T00:00:00.002Z"}]
  - name: a timer fires after the last message, and a case adds to the rule
    rule: {for: 2d, severity: major}
    arrival_by: at
    inputs: [{t: 31, at: "2026-01-01T00:00:00Z"}]
    expect: [{time: "2026-01-03T00:00:00Z", severity: major}]
  - name: until ends the test before the timer
    rule: {for: 2d}
    arrival_by: at
    until: 2026-01-02T23:59:59Z
    inputs: [{t: 31, at: "2026-01-01T00:00:00Z"}]
    expect: []
  - name: fields of separate messages, and a lower limit without a message
    rule: {when: "t > $twin.tags.limit AND door = 'open'", remember: 1h}
    arrival_by: at
    twins:
      - {deviceId: d, tags: {limit: 40}}
      - {deviceId: d, tags: {limit: 30}, validFrom: "2026-01-01T00:05:00Z"}
    inputs: [{t: 31, at: "2026-01-01T00:00:00Z"}, {door: open, at: "2026-01-01T00:01:00Z"}]
    expect: [{state: raised, time: "2026-01-01T00:05:00Z", values: {t: 31, limit: 30, door: open}}]
  - name: only a twin, and an alarm that times out
    rule: {when: $twin.tags.battery < 20, clear_after: 2d}
    from: 2026-01-01T00:00:00Z
    twins:
      - {deviceId: d, tags: {battery: 90}}
      - {deviceId: d, tags: {battery: 5}, validFrom: "2026-01-01T00:05:00Z"}
    inputs: []
    expect: [{state: raised, time: "2026-01-01T00:05:00Z"}, {state: cleared, time: "2026-01-03T00:05:00Z"}]
  - name: event times are put in order
    rule: {timestamp_by: ts, out_of_order: 10s}
    inputs: [{t: 20, ts: "2026-01-01T00:00:05Z"}, {t: 31, ts: "2026-01-01T00:00:01Z"}]
    ordered: true
    expect: [{state: raised, time: "2026-01-01T00:00:01Z"}, {state: cleared, time: "2026-01-01T00:00:05Z"}]
  - name: a twin changes, leaves the selection, and is deleted
    rule: {when: t > $twin.tags.limit, devices: tags.watched = true}
    arrival_by: at
    twins:
      - {deviceId: d, tags: {limit: 40, watched: true}}
      - {deviceId: d, tags: {limit: 30, watched: true}, validFrom: "2026-01-01T00:01:00Z"}
      - {deviceId: d, tags: {limit: 30}, validFrom: "2026-01-01T00:02:00Z"}
      - {deviceId: d, tags: {limit: 30, watched: true}, validFrom: "2026-01-01T00:03:00Z"}
      - {deviceId: d, deleted: true, validFrom: "2026-01-01T00:04:00Z"}
    inputs:
      - {t: 35, at: "2026-01-01T00:03:30Z"}
      - {t: 35, at: "2026-01-01T00:00:30Z"}
      - {t: 35, at: "2026-01-01T00:01:00Z"}
      - {t: 35, at: "2026-01-01T00:02:30Z"}
    expect:
      - {time: "2026-01-01T00:01:00Z"}
      - {time: "2026-01-01T00:02:00Z", reason: device-not-selected}
      - {time: "2026-01-01T00:03:30Z"}
      - {time: "2026-01-01T00:04:00Z", reason: device-deleted}
  - name: skipped messages
    inputs: [{t: hot}, "not JSON", {t: 31}]
    refused: 2
    expect: [{state: raised}]
---
rule: {topic: by-site, key: site, when: average > 25}
inputs: {by-site: [{site: milan, average: 26}, {site: turin, average: 20}]}
expect: {alarm-events: [{key: milan, deviceId: null}]}
---
rule: {silent: 1m}
twins: [{deviceId: d}]
inputs: []
expect: [{key: d, time: "2000-01-01T00:01:00Z"}]
`)
	if got != "" {
		t.Error(got)
	}
}

func TestCasesOfRulesThatDoNotPass(t *testing.T) {
	const hot = "rule: {when: t > 30}\ndevice: d\n"
	for _, c := range []struct{ text, want string }{
		{hot + "inputs: [{t: 31}]\nexpect: [{key: d, state: cleared}]", `state is "raised", expected "cleared"`},
		{hot + "inputs: [{t: 31}]\nexpect: []", `+ {"time":"2000-01-01T00:00:00.001Z","state":"raised","key":"d","values":{"t":31}}`},
		{hot + "inputs: [{t: 31}]\nexpect: [{state: raised, sate: 1}]", "sate is missing, expected 1"},
		{hot + "inputs: [{t: hot}]\nexpect: [{key: d}]", `record 1 of devices: row_error: when: the condition is NULL`},
		{hot + "inputs: [nonsense]\nexpect: []", "case.yaml: line 3: malformed"},
		{"rule: {when: t > 30, timestamp_by: ts}\ndevice: d\ninputs: [{t: 1, ts: '2026-01-01T00:00:05Z'}, {t: 31, ts: '2026-01-01T00:00:01Z'}]\nexpect: [{key: d}]",
			"ignored because of the event time:\n    record 2 of devices: out_of_order"},
		{hot + "inputs: [{t: 31}]", "no expected events"},
		{hot + "expect: []", "has no inputs"},
		{hot + "inputs: {other: []}\nexpect: []", "the rule reads only devices"},
		{hot + "inputs: []\nexpect: {out: []}", "a rule has only the output alarm-events"},
		{hot + "inputs: []\nexpect: []\nout_of_order: 5s", `the key "out_of_order" applies only to a query`},
		{hot + "inputs: []\nexpect: []\nuntil: 1999-01-01T00:00:00Z", "before the rule is applied"},
		{"rule: {when: t >}\ninputs: []\nexpect: []", "  rule: when: line 1, column 4: unexpected end"},
		{"rule: {when: t > 1, for: 5m}\ninputs: [{deviceId: d}]\nexpect: []", "set arrival_by"},
		{"rule: {when: t > $twin.tags.a}\ninputs: []\nexpect: []", "has no twins"},
		{"query: SELECT a FROM b\ninputs: []\nexpect: []\nuntil: 2026-01-01T00:00:00Z", "apply only to an alarm rule"},
	} {
		if got := runRuleCase(t, c.text); !strings.Contains(got, c.want) {
			t.Errorf("%s\ngot  %s\nwant %s", c.text, got, c.want)
		}
	}
}

func TestUpdateWritesTheEventsOfARule(t *testing.T) {
	dir := put(t, map[string]string{"case.yaml": "rule: {when: t > 30}\ninputs: [{deviceId: d, t: 31}]\nexpect: out.jsonl"})
	runFile(t, filepath.Join(dir, "case.yaml"), Options{Update: true})
	got, err := os.ReadFile(filepath.Join(dir, "out.jsonl"))
	if want := `{"time":"2000-01-01T00:00:00.001Z","state":"raised","key":"d","values":{"t":31}}` + "\n"; err != nil || string(got) != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
}

func TestACaseTakesItsRuleFromAFile(t *testing.T) {
	const common = "inputs: [{deviceId: d, t: 31}]\nrule: {file: rules.yaml, name: hot}\n"
	dir := put(t, map[string]string{
		"rules.yaml": "alarms: [{name: hot, when: t > 30}, {name: cold, when: t < 0}]",
		"case.yaml":  common + "cases: [{rule: {severity: info}, expect: [{rule: hot, severity: info}]}, {rule: {name: cold}, expect: []}]",
		"name.yaml":  common + "cases: [{rule: {name: warm}}]",
		"key.yaml":   common + "cases: [{rule: {wen: t > 1}}]",
	})
	if got := strings.Join(runFile(t, filepath.Join(dir, "case.yaml"), Options{}), ""); got != "" {
		t.Error(got)
	}
	for file, want := range map[string]string{"name.yaml": "rules.yaml: hot, cold", "key.yaml": `key.yaml:3: unknown key "wen"`} {
		if _, err := Load(filepath.Join(dir, file)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
