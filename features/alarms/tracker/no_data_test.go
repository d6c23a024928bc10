package tracker

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/device/alarm"
)

func leak() alarm.Rule {
	return alarm.Rule{Name: "leak", When: "wet", NoData: "1m", Severity: alarm.Critical, Description: "Close the main valve."}
}

// give sends a usable value to the rule leak.
func (h *harness) give(now int, key string, wet Truth) {
	h.Observe(h.Rule("leak"), &Observation{
		Key: key, DeviceID: key, Arrival: at(now), Time: at(now), Given: at(now), When: wet, Values: func() []byte { return []byte("{}") },
	})
}

func TestAnAlarmAboutMissingDataRanksBelowARealAlarmOnEveryPage(t *testing.T) {
	h := newHarness(t, Options{}, leak())
	h.give(1, "wet", True)
	h.give(2, "attic", False)
	h.give(3, "cellar", False)
	h.advance(100)

	var keys []string
	for f, more := (Filter{Limit: 1}), true; more; more = f.After != nil {
		page := h.List(f, at(100))
		keys, f.After = append(keys, page.Alarms[0].Key), page.Next
	}
	if !slices.Equal(keys, []string{"wet", "cellar", "attic"}) {
		t.Errorf("the list is %q", keys)
	}
}

func TestOnlyTheEventsOfARealAlarmHaveTheRulesDescription(t *testing.T) {
	h := newHarness(t, Options{}, leak())
	h.give(1, "cellar", False)
	h.advance(100)
	h.give(101, "cellar", True)
	h.commit()

	var got []string
	for _, e := range h.events {
		got = append(got, fmt.Sprint(e.State, " ", e.NoData, e.Description == leak().Description))
	}
	if want := []string{"raised true false", "cleared true false", "raised false true"}; !slices.Equal(got, want) {
		t.Errorf("the events are %q, want %q", got, want)
	}
}

func TestAFirstMessageCountsIfItsDeviceIsReportedWithALaterTime(t *testing.T) {
	h := newHarness(t, Options{}, leak())
	h.DeviceChanged("cellar", at(11))
	h.give(10, "cellar", False)
	h.advance(100)

	if want := `"lastValue":` + string(mustMarshal(at(10).Time())); len(h.events) != 1 || !strings.Contains(string(h.events[0].Values), want) {
		t.Errorf("the events are %+v, want one with %s", h.events, want)
	}
}

func TestEachSilenceOfAGatewayHasThePresentNumberOfItsSensors(t *testing.T) {
	sensors := 7
	h := newHarness(t, Options{Disabled: func([]string) map[string]Enablement { return map[string]Enablement{"gw": {Sensors: sensors}} }}, silent("1m"))
	h.DeviceChanged("gw", at(0))
	h.advance(100)
	sensors = 8
	h.HeardGateway(h.Rule("silent"), "gw", at(101))
	h.advance(200)

	if e := h.events; len(e) != 3 || !strings.HasSuffix(string(e[0].Values), `"sensors":7}`) || !strings.HasSuffix(string(e[2].Values), `"sensors":8}`) {
		t.Errorf("the events are %+v", e)
	}
}
