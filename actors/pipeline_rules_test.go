package actors_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// storedBefore is a definition as the builds up to 8f530b4f store it.
const storedBefore = `{"name":"p","query":"SELECT *, v * 10 AS v INTO o FROM tele","late":50000000,"outOfOrder":0,"early":3000000000,` +
	`"onLate":"adjust","onOutOfOrder":"adjust","onEarly":"side_output","key":"deviceId","arrival":"record"}`

// upgradedHub starts a node on a hub that has the pipeline storedBefore and the given setting of the
// rules. It returns the pipeline as a user would apply it.
func upgradedHub(t *testing.T, rules settings.Entry) (*harness, pipeline.Definition) {
	t.Helper()
	h := newHarness(t)
	h.start()
	h.createTopic("tele", 1)
	if err := h.node.Runner.Settings.Put(t.Context(), rules, settings.Entry{Key: settings.Pipeline + "p", Value: []byte(storedBefore)}); err != nil {
		t.Fatal(err)
	}
	if _, err := h.node.UpgradePipeline(t.Context(), "p", false, device.Audit{}); !errors.Is(err, pipeline.ErrDefinition) {
		t.Errorf("new rules before all nodes are upgraded: %v", err)
	}
	h.stop()
	h.start()
	d := pipeline.Default()
	d.Name, d.Query = "p", "SELECT *, v * 10 AS v INTO o FROM tele"
	return h, d
}

func (h *harness) wantRules(when string, rules windows.Rules, noted bool) {
	h.t.Helper()
	s := h.caughtUp("p")
	if remarks := strings.Join(s.Remarks(), "; "); s.Definition.Rules != rules || strings.Contains(remarks, "--new-rules") != noted {
		h.t.Errorf("%s: version %d with the remarks %q, want version %d", when, s.Definition.Rules, remarks, rules)
	}
}

func (h *harness) wantSetting(key, want string) {
	h.t.Helper()
	if got := h.node.Setting(key); string(got) != want {
		h.t.Errorf("the setting %s is %s, want %s", key, got, want)
	}
}

func TestAPipelineKeepsItsRulesUntilItIsUpgraded(t *testing.T) {
	t.Parallel()
	h, d := upgradedHub(t, settings.Entry{Key: settings.Rules})
	defer h.stop()
	h.store(change.How{}, d)
	h.wantSetting(settings.Rules, `{"version":7,"kept":1}`)
	h.wantSetting(settings.Pipeline+"p", storedBefore)
	h.produce("tele", map[string]any{"deviceId": "d", "v": 1})
	h.wantRules("after the same apply", windows.Rules1, true)

	if _, err := h.node.UpgradePipeline(t.Context(), "p", true, device.Audit{}); err != nil {
		t.Fatal(err)
	}
	h.store(change.How{}, d)
	h.wantSetting(settings.Pipeline+"p", strings.TrimSuffix(storedBefore, "}")+`,"rules":7}`)
	h.produce("tele", map[string]any{"deviceId": "d", "v": 2})
	h.wantRules("after the switch", windows.Rules7, false)
	var got []string
	for _, row := range h.rows("o", 2) {
		got = append(got, fmt.Sprint(row["v"]))
	}
	if !slices.Equal(got, []string{"10", "2"}) {
		t.Errorf("rows %v, want 10 under the old rules and 2 under the new rules", got)
	}
}

// The old query has moved the punctual record to the time of the fast clock, which is after the switch.
func TestAnUpgradeLosesNoRecordThatAFastClockHasMoved(t *testing.T) {
	skipSlow(t)
	h := newHarness(t)
	h.start()
	defer h.stop()
	h.createTopic("tele", 1)
	d := pipeline.Default()
	d.Name, d.Rules, d.Late = "p", windows.Rules4, windows.Hour
	d.Query = "SELECT COUNT(*) AS n INTO o FROM tele TIMESTAMP BY t GROUP BY Tumbling(second, 10)"
	e, err := settings.PipelineEntry(d)
	if err = errors.Join(err, h.node.Runner.Settings.Put(t.Context(), e)); err != nil {
		t.Fatal(err)
	}
	h.wantRules("before the switch", windows.Rules4, true)
	a, err := h.log.NewAppender(eventlog.AppenderOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close()
	send := func(arrival time.Time, lead time.Duration) {
		done, value := make(chan error, 1), fmt.Appendf(nil, `{"t":%q}`, arrival.Add(lead).Format(time.RFC3339))
		a.Append(t.Context(), &eventlog.Record{Topic: "tele", Value: value, Timestamp: arrival}, func(_ *eventlog.Record, err error) { done <- err })
		if err := <-done; err != nil {
			t.Fatal(err)
		}
	}
	base := recentPast().Add(time.Second - time.Hour)
	send(base, 4*time.Minute)
	send(base, 0)
	h.caughtUp("p")
	if _, err := h.node.UpgradePipeline(t.Context(), "p", false, device.Audit{}); err != nil {
		t.Fatal(err)
	}
	h.status("p", "has switched", func(s *streams.Status) bool { return s.Handover != nil && s.State == "running" })
	send(base.Add(time.Hour), 0)
	if rows := h.rows("o", 1); rows[0]["n"] != 2.0 {
		t.Errorf("the rows are %v, want a count of 2", rows)
	}
}

func TestOnlyAChangedQueryGetsTheNewRules(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	h, d := upgradedHub(t, settings.RulesEntry(3))
	defer h.stop()
	h.wantRules("after the upgrade", windows.Rules3, false)
	d.Query, d.Early = "-- scaled\n"+d.Query+"\n", windows.Hour
	h.store(change.How{}, d)
	h.wantRules("with a comment and another setting", windows.Rules3, false)
	d.Query += "WHERE v > 0"
	h.store(change.How{}, d)
	h.wantRules("with another query", windows.Rules7, false)
}
