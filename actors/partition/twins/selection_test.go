package twins

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/windows"
)

func TestSelectorsReadOnlyWhatTheHistoryHas(t *testing.T) {
	for text, refusal := range map[string]string{
		"tags.site = 'milan' AND properties.reported.v > 1": "",
		"STARTSWITH(deviceId, 'pump-') OR modelId = 'm'":    "",
		"status = 'enabled'":                                "cannot read status",
		"NOT (connectionState = 'Connected')":               "cannot read connectionState",
		"latest.temperature > 3":                            "latest values",
		"FROM devices.modules WHERE tags.a = 1":             "not modules",
	} {
		if _, err := ParseSelector(text); (err == nil) != (refusal == "") || err != nil && !strings.Contains(err.Error(), refusal) {
			t.Errorf("%s: got %v, want %q", text, err, refusal)
		}
	}
}

func TestWhichRulesNeedTheHistory(t *testing.T) {
	for _, c := range []struct {
		rule alarm.Rule
		want bool
	}{
		{alarm.Rule{When: "t > 1"}, false},
		{alarm.Rule{When: "t > 1", Clear: "t < $TWIN.tags.low"}, true},
		{alarm.Rule{When: "t > 1", Key: "$twin.tags.site"}, true},
		{alarm.Rule{When: "t > 1", Devices: "tags.a = 1"}, true},
		{alarm.Rule{Silent: "1m"}, true},
		{alarm.Rule{Silent: "1m", Topic: "orders"}, false},
	} {
		if got := NeededBy(&c.rule); got != c.want {
			t.Errorf("%+v: got %v", c.rule, got)
		}
	}
}

func TestAFullTableStillSelectsDevices(t *testing.T) {
	even, err := ParseSelector("tags.even = true")
	if err != nil {
		t.Fatal(err)
	}
	const count, limit = 1000, 16 << 10
	table := New(Options{Paths: [][]string{{"tags", "n"}}, Selectors: []*query.Query{even}, MaxBytes: limit})
	for i := range count {
		if err := table.Set(fmt.Append(nil, i), binaryTwin(t, fmt.Sprintf(`{"tags":{"n":%d,"even":%v}}`, i, i%2 == 0))); err != nil {
			t.Fatal(err)
		}
	}
	if bytes, _ := table.Size(); !table.Dropped() || bytes > limit+count*43 {
		t.Errorf("the table takes %d bytes; it has dropped columns: %v", bytes, table.Dropped())
	}
	for i := range count {
		if s := table.Selection(fmt.Sprint(i)); !s.Has(Everything) || s.Has(Nothing) || s.Has(0) != (i%2 == 0) {
			t.Fatalf("device %d has the selection %q", i, s)
		}
	}
	if s := table.Selection("unknown"); s.Exists() || s.Has(Everything) || s.Has(0) {
		t.Errorf("an unknown device has the selection %q", s)
	}
}

// A module is selected with its device, so the module's own tags must not rule it out.
func TestAModuleCountsAsSelectedAmongTheDistinctTwins(t *testing.T) {
	q, err := ParseSelector("tags.kind = 'pump'")
	if err != nil {
		t.Fatal(err)
	}
	twin := binaryTwin(t, `{"tags":{"kind":"valve"}}`)
	for key, want := range map[string]bool{"d": false, "d\x00m": true} {
		table, selected := New(Options{Selectors: []*query.Query{q}}), false
		if err := table.Set([]byte(key), twin); err != nil {
			t.Fatal(err)
		}
		table.EachDistinct(func(_ []windows.Value, s Selection) { selected = s.Has(0) })
		if selected != want {
			t.Errorf("the selection of %q is %v", key, selected)
		}
	}
}
