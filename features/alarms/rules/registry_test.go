package rules

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/persistence/eventlog"
)

// rig is a registry whose settings are in memory.
type rig struct {
	*Registry
	t        *testing.T
	values   map[string][]byte
	version  uint64
	audited  []string
	now      time.Time
	ends     map[string]map[int32]int64
	sinks    []string
	notReady error
	// beforeChange runs when a transaction begins, like a change by another node.
	beforeChange func()
}

func newRig(t *testing.T) *rig {
	g := &rig{
		t: t, values: map[string][]byte{}, now: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), sinks: []string{"ops", "pager"}, beforeChange: func() {},
		ends: map[string]map[int32]int64{"h.device-log": {0: 7, 1: 0}, "sites": {0: 3}},
	}
	g.Registry = New(Options{
		Settings: memory{g}, Hub: "h", Now: func() time.Time { return g.now },
		Ends: func(_ context.Context, topic string) (map[int32]int64, error) {
			if g.ends[topic] == nil {
				return nil, eventlog.ErrNoTopic
			}
			return g.ends[topic], nil
		},
		Sinks: func() []string { return g.sinks }, EventsTopic: func() string { return "alarm-events" },
		Ready:   func(context.Context) error { return g.notReady },
		Prepare: func(context.Context, alarm.Rule) (func(), error) { return func() {}, g.notReady },
		Advise:  func(context.Context, alarm.Rule) []string { return nil },
	})
	return g
}

type memory struct{ *rig }

func (m memory) Version() uint64               { return m.version }
func (m memory) CatchUp(context.Context) error { return nil }

func (m memory) WithPrefix(string) (map[string][]byte, uint64) {
	return maps.Clone(m.values), m.version
}

func (m memory) Transact(_ context.Context, change func(map[string][]byte) ([]settings.Entry, error)) error {
	m.beforeChange()
	entries, err := change(m.values)
	for _, e := range entries {
		if m.values[e.Key] = e.Value; e.Value == nil {
			delete(m.values, e.Key)
		}
		m.version++
		m.audited = append(m.audited, e.Audit.Audit.Actor+" "+e.Audit.Action+" "+e.Audit.Object)
	}
	return err
}

func (g *rig) apply(rule alarm.Rule, wantResult string) (Applied, alarm.Stored) {
	g.t.Helper()
	out, err := g.Apply(g.t.Context(), rule, How{By: device.Audit{Actor: "oli"}})
	if err != nil || out.Result != wantResult {
		g.t.Fatalf("apply %+v: %q, %v; want %s", rule, out.Result, err, wantResult)
	}
	stored, err := g.Get(rule.Name)
	if err != nil {
		g.t.Fatal(err)
	}
	return out, stored
}

func TestTheBytesOfAStoredRule(t *testing.T) {
	g := newRig(t)
	g.apply(alarm.Rule{Name: "too-hot", When: "temperature > 30", For: "300s", Severity: alarm.Major, Notify: []string{"ops"}}, Created)
	const want = `{"version":1,"name":"too-hot","when":"temperature \u003e 30","for":"5m","severity":"major","notify":["ops"],` +
		`"created":"2026-01-02T03:04:05Z","applied":"2026-01-02T03:04:05Z","start":[7,0],"sqlRules":7}`
	if got := string(g.values["alarm-rule/too-hot"]); got != want {
		t.Errorf("stored %s\nwant   %s", got, want)
	}
}

func TestTheLifeOfARule(t *testing.T) {
	g := newRig(t)
	_, first := g.apply(alarm.Rule{Name: "r", When: "x > 1", For: "60s", Notify: []string{"pager", "ops"}}, Created)
	g.ends["h.device-log"], g.now = map[int32]int64{0: 9, 1: 2}, g.now.Add(-time.Hour) // on a node whose clock is behind
	if _, same := g.apply(alarm.Rule{Name: "r", When: " x > 1", For: "1m", Severity: "WARNING", Notify: []string{"ops", "pager"}}, Unchanged); !slices.Equal(same.Start, first.Start) {
		t.Errorf("an unchanged rule starts again at %v", same.Start)
	}
	out, second := g.apply(alarm.Rule{Name: "r", When: "x > 2", Key: "site"}, Updated)
	if want := []Change{{"when", "x > 1", "x > 2"}, {"for", "1m", ""}, {"key", "", "site"}, {"notify", "ops,pager", ""}}; !slices.Equal(out.Changes, want) {
		t.Errorf("changes %v, want %v", out.Changes, want)
	}
	if len(out.Warnings) != 2 || !strings.Contains(out.Warnings[0], "clears the rule's active alarms") || !strings.Contains(out.Warnings[1], "--notify ops,pager") {
		t.Errorf("warnings %q", out.Warnings)
	}
	if !second.Created.Equal(first.Created) || !second.Applied.After(first.Applied) || !slices.Equal(second.Start, []int64{9, 2}) {
		t.Errorf("the edit of %+v is %+v", first, second)
	}
	if err := g.Delete(t.Context(), "r", device.Audit{Actor: "ada"}); err != nil || len(g.List()) > 0 {
		t.Errorf("delete: %v, leaving %v", err, g.List())
	}
	if err := g.Delete(t.Context(), "r", device.Audit{}); !errors.Is(err, device.ErrNoObject) {
		t.Errorf("second delete: %v", err)
	}
	if want := []string{"oli put alarm-rules/r", "oli put alarm-rules/r", "ada delete alarm-rules/r"}; !slices.Equal(g.audited, want) {
		t.Errorf("audited %q", g.audited)
	}
}

func TestARuleOverAMissingTopicReadsItFromItsBeginning(t *testing.T) {
	out, stored := newRig(t).apply(alarm.Rule{Name: "r", When: "x > 1", Topic: "later"}, Created)
	if stored.Start != nil || len(out.Warnings) != 1 || !strings.Contains(out.Warnings[0], "later does not exist yet") {
		t.Errorf("start %v, warnings %q", stored.Start, out.Warnings)
	}
}

func TestAMuteIsStoredWithItsVersionOnly(t *testing.T) {
	g := newRig(t)
	if _, err := g.Apply(t.Context(), alarm.Rule{Name: "r", When: "x > 1"}, How{Mute: time.Hour}); err != nil || !g.List()[0].MutedUntil.Equal(g.now.Add(time.Hour)) {
		t.Errorf("stored %+v, %v", g.List(), err)
	}
	if _, edited := g.apply(alarm.Rule{Name: "r", When: "x > 2"}, Updated); !edited.MutedUntil.IsZero() {
		t.Errorf("an edit repeats the mute until %v, which a user may have ended", edited.MutedUntil)
	}
}

func TestAStoredVersionOfTheSQLRulesIsIgnored(t *testing.T) {
	const stored = `{"version":1,"name":"r","when":"x","severity":"warning",` +
		`"created":"2026-01-01T00:00:00Z","applied":"2026-01-01T00:00:00Z","sqlRules":4}`
	g := newRig(t)
	g.values[settings.AlarmRule+"r"] = []byte(stored)
	g.version++

	_, s := g.apply(alarm.Rule{Name: "r", When: "x"}, Unchanged)
	if got := string(g.values[settings.AlarmRule+"r"]); got != stored || ETag(&s) != resource.Sum([]byte(stored)) {
		t.Errorf("the rule has become %s, with the ETag %s", got, ETag(&s))
	}
}

func TestRefusedRules(t *testing.T) {
	g := newRig(t)
	for want, rule := range map[string]alarm.Rule{
		"when: line 1":                                   {When: "x >"},
		"topic: a rule cannot read alarm-events":         {When: "x > 1", Topic: "alarm-events"},
		"topic: h.settings contains":                     {When: "x > 1", Topic: "h.settings"},
		"topic: h.device-log contains":                   {When: "x > 1", Topic: "h.device-log"},
		"topic: h.webhook.a contains":                    {When: "x > 1", Topic: "h.webhook.a"},
		`"db" is not an alarm sink; use one of ops, pag`: {When: "x > 1", Notify: []string{"db"}},
	} {
		rule.Name = "r"
		_, err := g.Apply(t.Context(), rule, How{})
		if _, ok := errors.AsType[*alarm.RuleError](err); !ok || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v; want %q", rule, err, want)
		}
	}
	g.beforeChange = func() { g.sinks = nil }
	if _, err := g.Apply(t.Context(), alarm.Rule{Name: "r", When: "x > 1", Notify: []string{"ops"}}, How{}); !errors.Is(err, device.ErrArgument) {
		t.Errorf("a rule whose sink was deleted at the same time: %v", err)
	}
	g.notReady = errors.New("the topic is taken")
	for _, how := range []How{{}, {DryRun: true}} {
		if _, err := g.Apply(t.Context(), alarm.Rule{Name: "r", When: "x > 1"}, how); !errors.Is(err, g.notReady) {
			t.Errorf("%+v on a hub that is not ready: %v", how, err)
		}
	}
	g.notReady = nil
	if out, err := g.Apply(t.Context(), alarm.Rule{Name: "r", When: "x > 1"}, How{DryRun: true}); err != nil || out.Result != Created || len(g.values) > 0 {
		t.Errorf("dry run: %+v, %v; stored %q", out, err, g.values)
	}
}

func TestTheLimitAllowsEditsButNoNewRule(t *testing.T) {
	g := newRig(t)
	g.apply(alarm.Rule{Name: "r", When: "x > 1"}, Created)
	for i := range MaxRules - 1 {
		g.values[fmt.Sprint(settings.AlarmRule, i)] = []byte("{}")
	}
	g.apply(alarm.Rule{Name: "r", When: "x > 2"}, Updated)
	if _, err := g.Apply(t.Context(), alarm.Rule{Name: "s", When: "x > 1"}, How{}); err == nil || !strings.Contains(err.Error(), "1000 alarm rules") {
		t.Errorf("one rule too many: %v", err)
	}
}

func TestRulesShareTheMemoryForPatterns(t *testing.T) {
	g := newRig(t)
	when := "REGEXMATCH(a, '" + strings.Repeat("[a-z]{900}", 8) + "') > 0"
	for i := range 20 {
		g.values[fmt.Sprint(settings.AlarmRule, i)] = fmt.Appendf(nil, `{"version":1,"name":"%d","when":%q}`, i, when)
	}
	if _, err := g.Apply(t.Context(), alarm.Rule{Name: "r", When: when}, How{}); err == nil || !strings.Contains(err.Error(), "in all alarm rules") {
		t.Errorf("one pattern too many: %v", err)
	}
	g.apply(alarm.Rule{Name: "r", When: "x > 1"}, Created)
}

func TestARuleThatCannotBeDecodedIsReportedAndCanBeReplaced(t *testing.T) {
	g := newRig(t)
	g.values["alarm-rule/new"], g.values["alarm-rule/bad"] = []byte(`{"version":4,"name":"new","when":{}}`), []byte(`{"ver`)
	if broken := g.Broken(); len(g.List()) > 0 || len(broken) != 2 || !strings.Contains(broken["new"].Error(), "newer version") {
		t.Errorf("rules %v, broken %v", g.List(), broken)
	}
	g.apply(alarm.Rule{Name: "bad", When: "x > 1"}, Created)
}

func TestOnlyARuleWithANewOptionNeedsVersion2(t *testing.T) {
	for want, rule := range map[string]alarm.Rule{
		`{"version":1,"name":"r","when":"t","created"`:                        {Name: "r", When: "t"},
		`{"version":2,"name":"r","when":"t","remember":"1h","created"`:        {Name: "r", When: "t", Remember: "1h"},
		`{"version":2,"name":"r","silent":"1h","escalate":"1m=ops","created"`: {Name: "r", Silent: "1h", Escalate: "1m=ops"},
	} {
		value, _ := encode(&alarm.Stored{Rule: rule})
		if again, err := decode("r", value); err != nil || !strings.HasPrefix(string(value), want) || versionOf(&again.Rule) != versionOf(&rule) {
			t.Errorf("got %s, %v", value, err)
		}
	}
}
