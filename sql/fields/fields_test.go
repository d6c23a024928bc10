package fields

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/syntax"
)

func sampleOf(payloads ...string) *Sample {
	s := NewSample(pipeline.Payload{})
	for _, p := range payloads {
		s.Add([]byte(p))
	}
	return s
}

func TestASampleListsPathsAndTypes(t *testing.T) {
	s := sampleOf(`{"v":1,"gps":{"lat":1.5},"":0}`, "\xef\xbb\xbf"+`[{"v":"x"},{"v":null,"my list":[{"a":1}]}]`, "{\"on\":true}\n{\"v\":2}", `not JSON`, ``, `7`)
	var got []string
	for _, f := range s.Fields() {
		got = append(got, fmt.Sprint(syntax.PathText(f.Path), f.Types, f.Records))
	}
	const want = "gps[record] 1|gps.lat[float] 1|[my list][array] 1|[on][bit] 1|v[null bigint nvarchar(max)] 4"
	if strings.Join(got, "|") != want || s.Records() != 5 || s.Truncated() {
		t.Errorf("%d records, truncated %t: %q", s.Records(), s.Truncated(), got)
	}
}

func TestASampleIsBoundedAndDoesNotWarnOfWhatItLeftOut(t *testing.T) {
	var members []string
	for i := range 5000 {
		members = append(members, fmt.Sprintf(`"f%d":1`, i))
	}
	wide, long := "{"+strings.Join(members, ",")+"}", strings.Repeat("n", maxName+1)
	for _, c := range []struct {
		payload, column string
		fields          int
	}{
		{wide, "f4999", MaxFields},
		{`{"map":` + wide + `,"v":1}`, "map.f4999", maxMembers + 2},
		{strings.Repeat(`{"a":`, 20) + "1" + strings.Repeat("}", 20), "a" + strings.Repeat(".a", 19), maxDepth},
		{`{"` + long + `":1}`, long, 0},
		{"[" + strings.Repeat(`{"a":1},`, maxEvents) + `{"b":1}]`, "b", 1},
	} {
		s := sampleOf(c.payload)
		if got := warnings(t, "SELECT "+c.column+" FROM s", map[string]*Sample{"s": s}); got != "" || len(s.Fields()) != c.fields || !s.Truncated() {
			t.Errorf("%.20s: %d fields, truncated %t, warnings %q", c.column, len(s.Fields()), s.Truncated(), got)
		}
	}
}

// warnings returns each warning as its position, the marked text and the suggestion.
func warnings(t *testing.T, script string, samples map[string]*Sample) string {
	t.Helper()
	queries, err := sql.Compile(script, sql.Options{})
	if err != nil {
		t.Fatalf("%s: %v", script, err)
	}
	var list []string
	for _, w := range Unknown(script, queries, samples) {
		line := []rune(strings.Split(script, "\n")[w.Line-1])
		list = append(list, fmt.Sprintf("%d:%d %s>%s", w.Line, w.Column, string(line[w.Column-1:][:w.Length]), w.Suggestion))
	}
	return strings.Join(list, ", ")
}

func TestUnknownFields(t *testing.T) {
	samples := map[string]*Sample{
		"devices": sampleOf(`{"humidity":1,"site":"a","gps":{"lat":1},"list":[{"x":1}],"air temp":2}`, `{"rare":null}`),
		"pumps":   sampleOf(`{"rpm":1}`),
		"empty":   NewSample(pipeline.Payload{}),
	}
	const window = " GROUP BY TumblingWindow(minute, 1)"
	for script, want := range map[string]string{
		"SELECT AVG(humidty) FROM devices" + window:                                               "1:12 humidty>humidity",
		"SELECT 'é',\n  d.gps.latt FROM devices d WHERE zzz > 1":                                  "2:9 latt>lat, 2:35 zzz>",
		"SELECT [air tmp], payload.humidty, lat, devceId FROM devices":                            "1:8 [air tmp]>[air temp], 1:27 humidty>humidity, 1:36 lat>gps.lat, 1:41 devceId>deviceId",
		"SELECT tags.site FROM devices" + window + ", tags.site":                                  "1:67 tags.site>site",
		"SELECT site FROM devices TIMESTAMP BY time":                                              "1:39 time>",
		"SELECT deviceId FROM pumps":                                                              "1:8 deviceId>",
		"WITH s AS (SELECT gps AS g, rar FROM devices) SELECT g.lt, rar FROM s":                   "1:29 rar>rare, 1:56 lt>lat",
		"WITH w AS (SELECT MAX(rpn) AS m FROM pumps" + window + ") SELECT MIN(m) FROM w" + window: "1:23 rpn>rpm",

		"SELECT HUMIDITY, rare, deviceId, IoTHub.MessageId, EventEnqueuedUtcTime, payload, true FROM devices":     "",
		"SELECT DATEPART(hour, System.Timestamp()), GetMetadataPropertyValue(devices, 'EventId'), * FROM devices": "",
		"SELECT e.ArrayValue.y, GetType(d) FROM devices d CROSS APPLY GetArrayElements(list) e":                   "",
		"SELECT MAX(humidity) AS m, Collect() FROM devices" + window + " HAVING m > 1":                            "",
		"WITH s AS (SELECT humidity AS h FROM devices) SELECT MAX(h) AS h FROM s" + window + " HAVING MIN(h) > 1": "",
		"WITH s AS (SELECT * FROM devices CROSS APPLY GetArrayElements(list) e) SELECT e.ArrayIndex FROM s":       "",
		"WITH s AS (SELECT gps.*, * FROM devices) SELECT lat, site FROM s":                                        "",
		"WITH s AS (SELECT * FROM devices UNION SELECT * FROM pumps) SELECT rpm FROM s":                           "",
		"SELECT anything INTO a FROM empty SELECT anything INTO b FROM unsampled":                                 "",
	} {
		if got := warnings(t, script, samples); got != want {
			t.Errorf("%s:\n got %s\nwant %s", script, got, want)
		}
	}
}

func TestTheMessagesOfUnknownFields(t *testing.T) {
	samples := map[string]*Sample{"devices": sampleOf(`{"humidity":1}`, `{"humidity":2}`)}
	for column, want := range map[string]string{
		"humidty":      "line 1, column 8: none of the 2 recent records of devices has the field humidty, so its value is NULL; did you mean humidity?",
		"tags.site":    "not the device twin: in a query over devices, write $twin.tags.site",
		"desired.rate": "write $twin.properties.desired.rate",
	} {
		script := "SELECT " + column + " FROM devices"
		queries, err := sql.Compile(script, sql.Options{})
		if got := Unknown(script, queries, samples); err != nil || len(got) != 1 || !strings.Contains(got[0].String(), want) {
			t.Errorf("%s: %v, %v", column, got, err)
		}
	}
}

func TestAColumnOfDevicesInATopicPointsToTheMetadata(t *testing.T) {
	samples := map[string]*Sample{"hot": sampleOf(`{"v":1}`), "fresh": sampleOf(), "copy": sampleOf(`{"IoTHub":{"MessageId":"m"}}`)}
	for script, want := range map[string]string{
		"SELECT deviceId FROM hot":                    "GetMetadataPropertyValue(hot, 'IoTHub.ConnectionDeviceId')",
		"SELECT iothub.messageid FROM hot":            "GetMetadataPropertyValue(hot, 'IoTHub.MessageId')",
		"SELECT IoTHub.ConnectionDeviceId FROM fresh": "GetMetadataPropertyValue(fresh, 'IoTHub.ConnectionDeviceId')",
		"SELECT deviceId FROM fresh":                  "",
		"SELECT IoTHub.MessageId FROM copy":           "",
	} {
		queries, err := sql.Compile(script, sql.Options{})
		got := strings.Join(pipeline.Texts(Unknown(script, queries, samples)), "\n")
		if err != nil || !strings.HasSuffix(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, %v; want %q", script, got, err, want)
		}
	}
}
