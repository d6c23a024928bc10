package actors_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
)

// report lets the devices d0 to d7 send one field each, with the device's number plus base as its value.
func (h *harness) report(field string, base int) {
	h.t.Helper()
	for i := range activeDevices {
		h.tell(device.Ref{Device: fmt.Sprint("d", i)}, "", `{"%s":%d}`, field, base+i)
	}
}

// wantLatest waits until each of the devices d0 to d7 has the members that a function returns.
func (h *harness) wantLatest(when string, members func(i int) string) {
	h.t.Helper()
	for i := range activeDevices {
		h.eventually(fmt.Sprintf("%s, the values %s of d%d", when, members(i), i), func() bool {
			r, err := h.node.Latest(h.t.Context(), device.Ref{Device: fmt.Sprint("d", i)})
			text, _ := r.Values.Find(nil)
			return err == nil && strings.Trim(text, "{}") == members(i)
		})
	}
}

func (h *harness) switchLatest(on bool) {
	h.t.Helper()
	if err := h.node.SetLatestValues(h.t.Context(), on, device.Audit{Actor: "test"}); err != nil {
		h.t.Fatal(err)
	}
	h.awaitLatest(on)
}

func (h *harness) awaitLatest(on bool) {
	h.t.Helper()
	for i := range activeDevices {
		h.eventually("the switch", func() bool {
			r, err := h.node.Latest(h.t.Context(), device.Ref{Device: fmt.Sprint("d", i)})
			return err == nil && r.Enabled == on
		})
	}
}

func TestLatestValuesSurviveLostStoresAndRetention(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.start()
	defer h.stop()
	h.activate()
	h.report("a", 0)
	h.report("b", 10)
	want := func(i int) string { return fmt.Sprintf(`"a":%d,"b":%d`, i, 10+i) }
	h.wantLatest("at first", want)
	h.stop()
	h.loseStores()
	h.start()
	h.wantLatest("without stores", want)
	h.stop()
	h.emptyTopic("hub.device-log")
	h.start()
	h.wantLatest("without messages", want)
	h.awaitActivityRecords()
	h.stop()
	h.loseStores()
	h.start()
	h.wantLatest("without stores and messages", want)
}

func TestTheSettingDiscardsLatestValues(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.start()
	defer h.stop()
	h.activate()
	h.report("old", 0)
	h.wantLatest("at first", func(i int) string { return fmt.Sprint(`"old":`, i) })
	r := h.follow("SELECT deviceId, latest FROM devices", "")
	r.same()
	h.switchLatest(false)
	r.same()
	r.live.Close()
	h.report("unseen", 0)
	h.backedUpActivity() // waits until the messages are applied
	if rows := h.ask("SELECT deviceId FROM devices WHERE IS_DEFINED(latest)", 10, nil); len(rows) > 0 {
		t.Errorf("with the values off, a query finds %s", rows)
	}
	h.switchLatest(true)
	h.report("new", 0)
	want := func(i int) string { return fmt.Sprint(`"new":`, i) }
	h.wantLatest("with the values on again", want)
	h.stop()
	h.loseStores()
	h.start()
	h.wantLatest("without stores", want)
}

func TestConfigurationsRefuseLatestValues(t *testing.T) {
	h := newHarness(t)
	h.start()
	defer h.stop()
	_, _, err := h.node.PutConfiguration(t.Context(), device.Configuration{ID: "c", Condition: "latest.a > 1"}, "", device.Audit{})
	if !errors.Is(err, device.ErrTargetCondition) || !strings.Contains(err.Error(), "latest values") {
		t.Errorf("got %v", err)
	}
	// A configuration that an earlier release has stored can be edited, but cannot get another such condition.
	stored := func([]byte) ([]byte, error) { return []byte(`{"id":"c","targetCondition":"latest.a > 1"}`), nil }
	if err := h.node.SharedSettings().Note(t.Context(), "configuration/c", stored); err != nil {
		t.Fatal(err)
	}
	for condition, want := range map[string]error{"latest.a > 1": nil, "latest.a > 2": device.ErrTargetCondition} {
		if _, _, err := h.node.PutConfiguration(t.Context(), device.Configuration{ID: "c", Condition: condition, Priority: 3}, "*", device.Audit{}); !errors.Is(err, want) {
			t.Errorf("%s: %v", condition, err)
		}
	}
}

func TestLatestValuesInACluster(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	s := hubtest.NewCluster(t)
	s.Standbys = 1
	s.StartTogether("a", "b")
	s.Settle()
	h := &harness{t: t, log: s.Log, node: s.Nodes["b"]}
	h.activate()
	h.eventually("warm copies", func() bool { return warmCopies(s.Nodes["a"])+warmCopies(h.node) == 4 })
	h.report("discarded", 0)
	h.switchLatest(false)
	h.switchLatest(true)
	r := h.follow("SELECT deviceId, latest.t FROM devices WHERE latest.t > 303", "")
	defer func() { r.live.Close() }()
	r.same()
	for round := range 4 {
		h.report("t", 100*round)
	}
	want := func(i int) string { return fmt.Sprint(`"t":`, 300+i) }
	h.wantLatest("on two nodes", want)
	if r.same(); len(r.rows) != 4 {
		t.Errorf("the live query has %v", r.rows)
	}

	h.createDevice("silent")
	for _, pageSize := range []int{1, 3, 100} {
		got := h.ask("SELECT TOP 20 latest.t FROM devices WHERE deviceId > 'd3' ORDER BY latest.t % 2, t DESC", pageSize, nil)
		if want := []string{`{"t":306}`, `{"t":304}`, `{"t":307}`, `{"t":305}`, `{}`}; !slices.Equal(got, want) {
			t.Errorf("with pages of %d: got %s, want %s", pageSize, got, want)
		}
		got = h.ask("SELECT TOP 4 deviceId FROM devices ORDER BY latest.t DESC", pageSize, nil)
		if want := []string{`{"deviceId":"d7"}`, `{"deviceId":"d6"}`, `{"deviceId":"d5"}`, `{"deviceId":"d4"}`}; !slices.Equal(got, want) {
			t.Errorf("with pages of %d: got %s, want %s", pageSize, got, want)
		}
	}

	s.Stop("a")
	h.wantLatest("after the takeover", want)
	h.report("t", 400)
	h.wantLatest("on one node", func(i int) string { return fmt.Sprint(`"t":`, 400+i) })
	s.Settle()
	r.same()
}

func TestAJobPicksDevicesByTheirLatestValues(t *testing.T) {
	t.Parallel()
	h := newJobNode(t, 0)
	defer h.stop()
	h.activate()
	h.report("t", 25)
	h.job("j", `{"type":"scheduleUpdateTwin","queryCondition":"latest.t > 30","updateTwin":{"tags":{"hot":true}}}`)
	h.await("j", "the end", func(v *device.JobView) bool { return v.Job.Status == device.JobCompleted })
	got := h.ask("SELECT TOP 9 deviceId FROM devices WHERE tags.hot ORDER BY deviceId", 9, nil)
	if want := []string{`{"deviceId":"d6"}`, `{"deviceId":"d7"}`}; !slices.Equal(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
}
