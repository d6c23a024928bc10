package sql

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/windows"
)

const heldHourly = " TumblingWindow(hour, 1) HOLD Duration(hour, 2)"

func TestHoldIsChecked(t *testing.T) {
	const count, none = "SELECT COUNT(*) FROM s GROUP BY ", "<nil>"
	for text, want := range map[string]string{
		count + "Tumbling(second, 1) HOLD Duration(second, 10000) HAVING COUNT(*) = 0": none,
		count + "Hopping(second, 60, 1) HOLD Duration(second, 10001)":                  "10001 hops",
		count + "Tumbling(second, 1) HOLD Duration(second, 0)":                         "zero or negative",
		count + "Sliding(second, 1) HOLD Duration(second, 1)":                          "cannot be used with SlidingWindow",
		count + "System.Timestamp() HOLD Duration(second, 1)":                          "cannot be used with System.Timestamp",
		count + heldHourly + " GRACE Duration(hour, 1)":                                "GRACE cannot be used with HOLD",
		"SELECT a FROM s HOLD Duration(hour, 1)":                                       "HOLD requires GROUP BY",
		"SELECT * FROM (" + count + "Tumbling(hour, 1)) x HOLD Duration(hour, 1)":      "HOLD requires GROUP BY",
		"SELECT INCREASE(a) FROM s GROUP BY Tumbling(hour, 1)":                         "INCREASE needs HOLD",
		"SELECT INCREASE(a) OVER (LIMIT DURATION(hour, 1)) FROM s":                     "INCREASE",
		"SELECT INCREASE(nope(a)) FROM devices GROUP BY nope(b)," + heldHourly:         "unknown function",
		"SELECT hold.increase time_avg, hold FROM devices hold":                        none,
	} {
		if _, err := Compile(text, Options{}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}

func TestGroupsThatMixDevicesAreRefusedWithAQueryThatCompiles(t *testing.T) {
	const (
		used = "SELECT INCREASE(e) FROM "
		join = "SELECT INCREASE(d.e) FROM other o JOIN devices d ON o.id = d.deviceId AND DATEDIFF(second, o, d) BETWEEN 0 AND 5 "
		lag  = "(SELECT *, LAG(e) OVER (PARTITION BY deviceId LIMIT DURATION(hour, 1)) AS before FROM devices) x "
	)
	for text, mixes := range map[string]bool{
		used + "devices GROUP BY":                                                                            true,
		used + "devices GROUP BY payload.deviceId,":                                                          true,
		used + "devices WHERE deviceId IN ('a', 'b') GROUP BY":                                               true,
		used + "devices WHERE deviceId = 'a' AND e > 0 GROUP BY":                                             false,
		used + "devices GROUP BY site, DEVICEID,":                                                            false,
		used + "devices GROUP BY IoTHub.ConnectionDeviceId,":                                                 false,
		used + "devices GROUP BY CAST(deviceId AS nvarchar(max)),":                                           false,
		used + "devices GROUP BY GetMetadataPropertyValue(devices, 'IoTHub.ConnectionDeviceId'),":            false,
		used + "topic GROUP BY site,":                                                                        false,
		used + "(SELECT deviceId AS id, e FROM devices) x GROUP BY id,":                                      false,
		used + lag + "GROUP BY deviceId,":                                                                    false,
		used + lag + "GROUP BY site,":                                                                        true,
		used + "(SELECT site, SUM(e) AS e FROM devices GROUP BY site, Tumbling(minute, 1)) x GROUP BY site,": false,
		used + "(SELECT site, deviceId, MAX(e) AS e FROM devices GROUP BY site, deviceId, Tumbling(minute, 1)) x GROUP BY site,": true,
		join + "GROUP BY o.id,":       false,
		join + "GROUP BY d.deviceId,": false,
		"SELECT TIME_AVG(d.e) FROM devices d JOIN sites s ON d.deviceId = s.id GROUP BY s.site,":                                                 true,
		"SELECT site, COUNT(*) FROM devices GROUP BY site,":                                                                                      false,
		"SELECT $twin.tags.site, TIME_WHEN(p > 5) / 60, TIME_WHEN(p > 9) AS high INTO out FROM devices TIMESTAMP BY t GROUP BY $twin.tags.site,": true,
	} {
		o := Options{References: []string{"sites"}}
		_, err := Compile(text+heldHourly, o)
		_, advice, refused := strings.Cut(fmt.Sprint(err), "in a second step: ")
		if refused {
			_, err = Compile(advice, o)
		}
		if refused != mixes || err != nil {
			t.Errorf("%s: refused %t, with the advice %q: %v", text, refused, advice, err)
		}
	}
}

func TestAnArrayOfReadingsWithOneTimeGetsAWarning(t *testing.T) {
	for keys, want := range map[string]int{"deviceId,": 1, "deviceId, r.ArrayValue.channel,": 0} {
		queries, err := Compile("SELECT TIME_AVG(r.ArrayValue.v) FROM devices CROSS APPLY GetArrayElements(list) AS r GROUP BY "+keys+heldHourly, Options{})
		if err != nil || len(queries[0].Warnings) != want {
			t.Errorf("GROUP BY %s: want %d warnings: %v", keys, want, err)
		}
	}
}

func TestRemarksOfAGroupNameItsDeviceWhereverThatIsInTheKey(t *testing.T) {
	group := windows.AppendTuple(nil, windows.StringOf("north"), windows.StringOf("m1"))
	if got := compileOne(t, "SELECT INCREASE(v) FROM topic GROUP BY DATEPART(hour, t), id,"+heldHourly).SenderOf(group); got != "m1" {
		t.Errorf("after a label: got %q", got)
	}
	for _, window := range []string{heldHourly, "Tumbling(hour, 1)", "Sliding(hour, 1)"} {
		if got := compileOne(t, "SELECT SUM(v) FROM devices GROUP BY site, deviceId, "+window).SenderOf(group); got != "m1" {
			t.Errorf("%s: got %q", window, got)
		}
	}
}

func TestKeysThatOnlyLabelTheReadingsOfAMeter(t *testing.T) {
	const (
		tariffs = "devices d TIMESTAMP BY t JOIN ref r ON d.$tags.tariff = r.id AND d.t > r.since "
		meters  = "devices d JOIN ref r ON d.meterNo = r.id "
		lag     = "(SELECT deviceId, e, $tags.tenant AS tenant, LAG(e) OVER (PARTITION BY deviceId LIMIT DURATION(hour, 1)) AS before FROM devices) x "
		sites   = "(SELECT $tags.site AS site, SUM(e) AS e FROM devices GROUP BY $tags.site, Tumbling(minute, 1)) x "
	)
	for text, want := range map[string]uint64{
		"devices GROUP BY deviceId":                                                     0,
		"devices GROUP BY deviceId, $tags.tenant":                                       0b10,
		"devices GROUP BY $twin.tags.tenant, IoTHub.ConnectionDeviceId, channel":        0b001,
		"devices GROUP BY deviceId, CONCAT($tags.tenant, channel)":                      0,
		"devices DEDUPLICATE BY id WITHIN Duration(hour, 1) GROUP BY deviceId, $tags.a": 0b10,
		"devices WHERE deviceId = 'a' GROUP BY $tags.tenant":                            0b1,
		"devices TIMESTAMP BY t GROUP BY deviceId, DATEPART(hour, t) < 6":               0b10,
		"devices GROUP BY deviceId, DATEPART(hour, t) < 6":                              0b10,
		"devices TIMESTAMP BY t GROUP BY deviceId, t % 2, u % 2":                        0b010,
		"topic GROUP BY id, DATEPART(hour, System.Timestamp())":                         0b10,
		"topic d JOIN ref r ON d.id = r.id GROUP BY r.name":                             0,
		"topic d JOIN ref r ON d.id = r.id GROUP BY d.id, r.name":                       0b10,
		tariffs + "GROUP BY d.deviceId, r.name":                                         0b10,
		meters + "GROUP BY d.deviceId, r.name":                                          0,
		meters + "GROUP BY d.deviceId, d.meterNo, r.name":                               0b100,
		lag + "GROUP BY deviceId, tenant, before":                                       0b010,
		sites + "GROUP BY site":                                                         0,
	} {
		for wholeKeys, want := range map[bool]uint64{false: want, true: 0} {
			script := "SELECT INCREASE(e) FROM " + text + "," + heldHourly
			queries, err := Compile(script, Options{References: []string{"ref"}, WholeKeys: wholeKeys})
			if err != nil {
				t.Fatalf("%s: %v", text, err)
			}
			if got := queries[0].Operator.(Hold).Labels; got != want {
				t.Errorf("%s, whole keys %t: got the labels %b, want %b", text, wholeKeys, got, want)
			}
		}
	}
}
