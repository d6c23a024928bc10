package recompute

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

func TestRefusalsGiveTheirReason(t *testing.T) {
	const rest = " FROM devices GROUP BY " + byHour
	for query, want := range map[string]string{
		"SELECT COUNT(*) INTO n" + rest + " SELECT v INTO copy FROM devices":                   "writes to copy has no tumbling or hopping window",
		"SELECT COUNT(*) FROM devices GROUP BY SlidingWindow(hour, 1)":                         "has a sliding window",
		"SELECT COUNT(*) FROM devices GROUP BY SessionWindow(minute, 1, 9)":                    "has a session window",
		"SELECT LAG(v) OVER (LIMIT DURATION(hour, 1)) FROM devices":                            "an analytic function",
		"SELECT a.v FROM x a JOIN y b ON a.k = b.k AND DATEDIFF(second, a, b) BETWEEN 0 AND 1": "a join of streams",
		"SELECT MAX(IoTHub.ConnectionDeviceGenerationId)" + rest:                               "IoTHub.ConnectionDeviceGenerationId, which the history does not store",
		"SELECT MAX(GetMetadataPropertyValue(devices, 'IoTHub.AuthMethod'))" + rest:            "IoTHub.AuthMethod",
		"SELECT MAX(GetMetadataPropertyValue(devices, '[User].[Plant]'))" + rest:               "the message enrichment plant",
		"SELECT Collect()" + rest: "the whole message",
		"WITH m AS (SELECT Collect(v) AS l" + rest + ") SELECT e.ArrayValue FROM m CROSS APPLY GetArrayElements(l) AS e": "APPLY after its last window",
	} {
		if _, err := Compile(define(query), CompileOptions{Enrichments: []string{"plant"}}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", query, err, want)
		}
	}
}

func TestCoresAndRepairsAgreeOnWhetherDevicesStayApart(t *testing.T) {
	const within, byDevice = " WITHIN Duration(hour, 1)", " GROUP BY deviceId, " + byHour
	for query, want := range map[string]bool{
		"SELECT COUNT(*), Collect(payload), MAX(GetMetadataPropertyValue(devices, '[User].[x]')) FROM devices" + byDevice: true,
		"SELECT COUNT(*) FROM topic" + byDevice:                                                                                                        true,
		"SELECT COUNT(*) FROM devices GROUP BY payload.deviceId, " + byHour:                                                                            false,
		"SELECT COUNT(*) FROM devices DEDUPLICATE BY deviceId, seq" + within + byDevice:                                                                true,
		"SELECT COUNT(*) FROM devices DEDUPLICATE BY seq" + within + byDevice:                                                                          false,
		"WITH s AS (SELECT * FROM devices DEDUPLICATE BY deviceId, seq" + within + ") SELECT INCREASE(v) FROM s" + byDevice + " HOLD Duration(day, 1)": true,
		"WITH s AS (SELECT deviceId, SUM(v) AS v FROM devices" + byDevice + ") SELECT MAX(v) FROM s" + byDevice:                                        true,
		"WITH s AS (SELECT MAX(deviceId) AS deviceId FROM devices GROUP BY " + byHour + ") SELECT COUNT(*) FROM s" + byDevice:                          false,
		"WITH s AS (SELECT deviceId FROM devices UNION SELECT peer AS deviceId FROM devices) SELECT COUNT(*) FROM s" + byDevice:                        false,
	} {
		for _, o := range []sql.Options{{}, {Replay: true, SinglePartition: true}} {
			queries, err := sql.Compile(query, o)
			if err != nil {
				t.Fatal(err)
			}
			if plan, err := sql.RepairPlanOf(queries); err != nil || plan.PerDevice != want {
				t.Errorf("%s: got %+v and %v, want PerDevice %t", query, plan, err, want)
			}
		}
	}
}

func TestThePlanNamesNoMoreThanIsNeeded(t *testing.T) {
	plan := newRig(t).compile(sums(byDay + " HOLD Duration(hour, 6)")).Plan
	if ends := plan.Affected(windows.Between(hour(24), hour(42))); ends != windows.Between(hour(24), hour(48)) {
		t.Errorf("the affected ends are %v to %v", ends.First(), ends.Last())
	}
	if events := plan.Needs(windows.Between(hour(25), hour(71))); events != windows.Between(hour(18)+1, hour(48)) {
		t.Errorf("the needed times are %v to %v", events.First(), events.Last())
	}
	if next, reach := plan.NextEnd(hour(24)), plan.Reach(); next != hour(48) || reach != 30*windows.Hour {
		t.Errorf("the next end is %v, and the reach is %v", next, reach.Duration())
	}
}
