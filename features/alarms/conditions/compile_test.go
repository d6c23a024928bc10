package conditions

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/sql/fields"
	"github.com/gemello/gemello/sql/pipeline"
)

func TestCheckGivesEachDefaultOneSpelling(t *testing.T) {
	got, err := Check(alarm.Rule{
		Name: "hot", When: " temperature > $twin.properties.desired.limit\n", For: "300s", OutOfOrder: "0s",
		Topic: "Devices", Key: "deviceid", Devices: "*", Notify: []string{"pager", "mail", "pager"},
	})
	want := alarm.Rule{Name: "hot", When: "temperature > $twin.properties.desired.limit", For: "5m", Severity: alarm.Warning, Notify: []string{"mail", "pager"}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
}

var validRules = []alarm.Rule{
	{When: "overheated"},
	{When: "true"},
	{When: "flags & 4"},
	{When: "REGEXMATCH(text, 'fail')", Clear: "text = 'ok' -- a comment"},
	{When: "GetMetadataPropertyValue(devices, '[User].[level]') = 'high'"},
	{When: "t > 1", Key: "CONCAT($twin.tags.site, '/', line)", TimestampBy: "DATEADD(second, ts, '1970-01-01T00:00:00Z')", OutOfOrder: "5s"},
	{Silent: "10m", Devices: "tags.site = 'milan'"},
	{Silent: "7d", Topic: "by-site", Key: "site"},
	{Topic: "alarm-events", When: "state = 'raised' AND rule = 'hot' AND values.temperature > 1 AND NOT muted", Key: "key", TimestampBy: "time"},
}

func TestCheckAcceptsValidRules(t *testing.T) {
	for _, rule := range validRules {
		rule.Name = "r"
		if _, err := Check(rule); err != nil {
			t.Errorf("%+v: %v", rule, err)
		}
	}
}

var invalidRules = []struct {
	rule alarm.Rule
	want string
}{
	{alarm.Rule{Name: "a/b", When: "a"}, `name: invalid value "a/b"`},
	{alarm.Rule{}, "when: the rule needs a condition"},
	{alarm.Rule{When: "a", Silent: "1m"}, "silent: a rule cannot have both"},
	{alarm.Rule{Silent: "1m", Clear: "a"}, "clear: the next message clears"},
	{alarm.Rule{Silent: "1m", For: "1m"}, "for: silent already"},
	{alarm.Rule{Silent: "1m", TimestampBy: "ts"}, "timestamp-by: a rule with silent"},
	{alarm.Rule{Silent: "0s"}, `silent: invalid value "0s"; expected a duration from 1s to 365d`},
	{alarm.Rule{When: "a", For: "5"}, `for: invalid value "5"`},
	{alarm.Rule{When: "a", For: "31d"}, `for: invalid value "31d"`},
	{alarm.Rule{When: "a", OutOfOrder: "5s"}, "out-of-order: only messages with event times"},
	{alarm.Rule{When: "a", Severity: "high"}, `severity: invalid value "high"`},
	{alarm.Rule{When: "a", Topic: "a b"}, `topic: invalid value "a b"`},
	{alarm.Rule{When: "a", Notify: []string{""}}, `notify: invalid value ""`},
	{alarm.Rule{When: "a", Description: "\xff"}, "description: the text is not valid UTF-8"},
	{alarm.Rule{When: strings.Repeat("a", 4097)}, "when: the text has 4097 bytes"},
	{alarm.Rule{When: "a", Topic: "t", Devices: "tags.a = 1"}, "devices: a rule over a topic"},
	{alarm.Rule{When: "a > $twin.tags.b", Topic: "t"}, "when: line 1, column 5: $twin is only available"},
	{alarm.Rule{When: "a > $twin.limit"}, "when: line 1, column 5: the twin has no [limit]"},
	{alarm.Rule{When: "DS18B20-1.Temperature > 30"}, "when: line 1, column 1: a name with a hyphen, a dot or a space needs square brackets; expected [DS18B20-1]"},
	{alarm.Rule{When: "a AND air.pm2.5 > 50"}, "when: line 1, column 11: a name with a hyphen, a dot or a space needs square brackets; expected [pm2.5]"},
	{alarm.Rule{When: "a OR Battery Level < 10"}, "when: line 1, column 6: a name with a hyphen, a dot or a space needs square brackets; expected [Battery Level]"},
	{alarm.Rule{When: "t above 30"}, "when: line 1, column 3: unexpected 'above'"},
	{alarm.Rule{When: "REGEXMATCH(a, '" + strings.Repeat("[a-z]{900}", 10) + "') > 0"}, "when: the patterns of REGEXMATCH"},
	{alarm.Rule{When: "a >"}, "when: line 1, column 4: unexpected end of the expression"},
	{alarm.Rule{When: "-- nothing"}, "when: line 1, column 11: unexpected end of the expression"},
	{alarm.Rule{When: "a == 1"}, "when: line 1, column 3: the operator '==' is not supported"},
	{alarm.Rule{When: "a", Clear: "a = 1 AND\nb = \"x\""}, "clear: line 2, column 5: strings take single quotes"},
	{alarm.Rule{When: "a > 1; SELECT * INTO o FROM secrets"}, "when: line 1, column 6: unexpected ';'"},
	{alarm.Rule{When: "a > 1 UNION SELECT * FROM secrets"}, "when: line 1, column 7: unexpected 'UNION'"},
	{alarm.Rule{When: "a > 1) OR (b"}, "when: line 1, column 6: unexpected ')'"},
	{alarm.Rule{When: "a > (SELECT b FROM t)"}, "when: line 1, column 6: subqueries"},
	{alarm.Rule{When: "1 < AVG(a)"}, "when: line 1, column 5: the aggregate AVG"},
	{alarm.Rule{When: "a > LAG(a) OVER (LIMIT DURATION(minute, 1))"}, "when: line 1, column 5: the analytic function LAG"},
	{alarm.Rule{When: "udf.f(a) = 1"}, "when: line 1, column 1: the JavaScript function udf.f"},
	{alarm.Rule{When: "a < System.WindowEnd()"}, "when: line 1, column 5: System.WindowEnd needs a window"},
	{alarm.Rule{When: "ABSS(a) > 1"}, "when: line 1, column 1: unknown function ABSS"},
	{alarm.Rule{When: "a + 1"}, "when: line 1, column 1: the expression computes a value"},
	{alarm.Rule{When: "'a > 1'"}, "when: line 1, column 1: the expression has the type"},
	{alarm.Rule{When: `"a > 1"`}, "when: line 1, column 1: the double quotes"},
	{alarm.Rule{When: "a", Key: "site, line"}, "key: line 1, column 5: unexpected ','"},
	{alarm.Rule{When: "a", Key: "IoTHub"}, "key: line 1, column 1: the expression has the type record"},
	{alarm.Rule{When: "a", TimestampBy: "a > 1"}, "timestamp-by: line 1, column 1: the expression has the type bit"},
	{alarm.Rule{Silent: "1m", Key: "site", Devices: "tags.a = 1"}, "devices: a rule with silent cannot"},
	{alarm.Rule{When: "a", Devices: "tags.site ="}, "devices: line 1, column 12: "},
	{alarm.Rule{When: "a", Devices: "latest.a > 1"}, "devices: the condition cannot read latest values"},
	{alarm.Rule{When: "a", Devices: "connectionState = 'Connected'"}, "devices: the condition cannot read connectionState"},
	{alarm.Rule{When: "a", Devices: "FROM devices.modules"}, "devices: the condition must select devices"},
}

func TestCheckNamesTheSettingAndThePlace(t *testing.T) {
	for _, c := range invalidRules {
		if c.rule.Name == "" {
			c.rule.Name = "r"
		}
		if _, err := Check(c.rule); !errors.Is(err, device.ErrArgument) || !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("got  %v\nwant %s", err, c.want)
		}
	}
}

func TestWarningsNameFieldsThatNoRecentRecordHas(t *testing.T) {
	sample := fields.NewSample(pipeline.Payload{})
	sample.Add([]byte(`{"temperature": 20, "site": "milan"}`))
	sample.Add([]byte(`{"gps": {"lat": 1}}`))
	for _, c := range []struct {
		rule   alarm.Rule
		sample *fields.Sample
		want   string
	}{
		{alarm.Rule{When: "Temperature > $twin.tags.limit AND gps.lat > 0", Key: "site", Remember: "1h"}, sample, ""},
		{alarm.Rule{When: "temprature > 30"}, nil, ""},
		{alarm.Rule{When: "'Battery Level' < 10"}, nil, "when: 'Battery Level' is a text and not a field; write [Battery Level] for the field"},
		{alarm.Rule{When: "site = 'a' OR site = '>5'", TimestampBy: "site"}, sample, ""},
		{alarm.Rule{When: "temperature > 1", TimestampBy: "gps.lat"}, sample,
			"timestamp-by: gps.lat is a number in the recent records, so the rule skips them; for a Unix time, write DATEADD(second, gps.lat, '1970-01-01T00:00:00Z'), or the same with millisecond"},
		{alarm.Rule{When: "temprature > 30", Clear: "temprature < 28"}, sample,
			"when: none of the 2 recent records of devices has the field temprature, so its value is NULL; did you mean temperature?"},
		{alarm.Rule{When: "temperature > tags.max"}, sample,
			"when: tags.max reads the message's payload, not the device twin; write $twin.tags.max for the twin, or payload.tags.max if you mean the payload"},
		{alarm.Rule{Silent: "1m", Topic: "sites"}, sample,
			"key: the recent records of sites have no field deviceId, so the rule skips them; set key to the field that tells the alarms apart"},
	} {
		if got := strings.Join(Warnings(c.rule, c.sample), "\n"); got != c.want {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
	}
}

func TestOnlyAKeyThatMixesTheTwinWithOtherValuesGetsAWarning(t *testing.T) {
	for _, c := range []struct {
		key   string
		warns bool
	}{
		{key: "$twin.tags.site"},
		{key: "$twin.tags.parentDeviceId"},
		{key: "CONCAT($twin.tags.site, deviceId)", warns: true},
		{key: "CONCAT($twin.tags.site, moduleId)", warns: true},
		{key: "CONCAT($twin.tags.site, IoTHub.ConnectionDeviceId)", warns: true},
		{key: "CONCAT($twin.tags.site, line)", warns: true},
	} {
		got := strings.Join(Warnings(alarm.Rule{When: "t > 1", Key: c.key}, nil), "\n")
		if strings.Contains(got, "combines the twin") != c.warns {
			t.Errorf("%s: the warnings are %q", c.key, got)
		}
	}
}
