package twoseries_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/fields"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/twoseries"
)

const topicColumn = "GetMetadataPropertyValue(devices, '[User].[topic]')"

// warningOf returns what the check says about a query and the messages of one device. A message is a payload,
// which may follow a topic and a space.
func warningOf(t *testing.T, query string, messages ...string) string {
	t.Helper()
	queries, err := sql.Compile(query, sql.Options{})
	if err != nil {
		t.Fatalf("%s: %v", query, err)
	}

	sample := fields.NewSample(pipeline.Payload{})
	for _, message := range messages {
		topic, payload, hasTopic := strings.Cut(message, " ")
		if !hasTopic {
			topic, payload = "", message
		}
		sample.AddRecord([]byte(payload), &sql.Envelope{DeviceID: "d", Property: func(string) (string, bool) { return topic, hasTopic }}, nil)
	}
	return strings.Join(sample.TwoSeriesIn(queries).Lines(""), "\n")
}

func TestWhichTopicsAreTwoSeries(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, values string // each value is TOPIC=VALUE
		two          bool
	}{
		{"channels", "r/status/switch:0=5 r/status/switch:1=5", true},
		{"channels, one after the other", "r/0/p=1 r/0/p=2 r/1/p=7 r/1/p=8", true},
		{"two sources", "e/site/grid/power=434 e/site/battery/power=-443", true},
		{"two rooms", "z/cellar=false z/kitchen=false z/cellar=true z/kitchen=false", true},
		{"two rooms in bursts", "z/cellar=5 z/cellar=6 z/kitchen=21 z/kitchen=22 z/cellar=6", true},
		{"a total and a phase", "m/power=900 m/l1/power=300", true},
		{"two channels between events", "s/status/switch:0=1 s/events/rpc=2 s/status/switch:1=70", true},
		{"Tasmota", `tele/p/STATE="OFF" stat/p/RESULT="ON" stat/p/x="ON" tele/p/STATE="OFF" stat/p/STATUS11="ON"`, false},
		{"Shelly", "s/status/switch:0=10 s/events/rpc=50 s/status/switch:0=12 s/events/rpc=48", false},
		{"a bare value beside JSON", "z/plug=10 z/plug/x=50 z/plug=12", false},
		{"a new name", "z/old=1 z/old=5 z/new=2 z/new=9", false},
		{"one counter in two kinds of messages", "m/hourly=1 m/hourly=2 m/asked=3 m/hourly=4 m/asked=4 m/hourly=6", false},
	} {
		var messages []string
		for value := range strings.FieldsSeq(c.values) {
			topic, text, _ := strings.Cut(value, "=")
			messages = append(messages, fmt.Sprintf(`%s {"x":%s}`, topic, text))
		}
		if got := warningOf(t, "SELECT x FROM devices", messages...); (got != "") != c.two {
			t.Errorf("%s: the warning is %q", c.name, got)
		}
	}
}

func TestWhichBatchesHaveTwoSeries(t *testing.T) {
	t.Parallel()
	for batch, member := range map[string]string{
		`[{"ts":1,"tags":{"fs":"xfs","path":"/a"},"x":97},{"ts":1,"tags":{"fs":"ext4","path":"/"},"x":97}]`: "tags.path",
		`[{"room":"hall","x":1},{"room":"attic","x":2}]`:                                                    "room",
		`[{"ts":1,"ch":0,"x":1},{"ts":2,"ch":0,"x":2},{"ts":1,"ch":1,"x":3}]`:                               "ch",
		`[{"ts":1,"cell":1,"x":3.3},{"ts":1,"cell":2,"x":3.4}]`:                                             "cell",

		`[{"x":1,"y":1},{"x":2,"y":2}]`:                                   "",
		`[{"ts":1,"id":7,"x":1},{"ts":2,"id":8,"x":2}]`:                   "",
		`[{"t":"2026-01-01T00:00:00Z","x":1},{"t":"2026-01-02","x":2}]`:   "",
		`[{"ts":1,"status":"ok","x":1},{"ts":1,"status":"low","x":2}]`:    "",
		`[{"messageId":"a","x":1},{"messageId":"b","x":2}]`:               "",
		`[{"ts":1,"name":"cpu","y":1},{"ts":1,"name":"mem","x":2}]`:       "",
		`[{"ts":1,"name":"disk","x":20},{"ts":1,"name":"disk","x":20.5}]`: "",
	} {
		got := warningOf(t, "SELECT x FROM devices", batch)
		if (got != "") != (member != "") || (member != "" && !strings.Contains(got, "--name-from "+member+" ")) {
			t.Errorf("%s: the warning is %q, want one about %q", batch, got, member)
		}
	}
}

func TestAQueryThatKeepsSeriesApartMeetsNoWarning(t *testing.T) {
	t.Parallel()
	const day = "TumblingWindow(day, 1)"
	byTopic := []string{`r/0 {"ts":1,"id":0,"cell":5,"kind":"a","x":1}`, `r/1 {"ts":2,"id":1,"cell":6,"kind":"b","x":70}`}
	inBatch := []string{`[{"ts":1,"id":0,"cell":5,"kind":"a","x":1},{"ts":1,"id":1,"cell":6,"kind":"b","x":70}]`}

	for query, warns := range map[string]bool{
		"SELECT ts, x FROM devices":                                                            true,
		"SELECT MAX(x) FROM devices GROUP BY deviceId, " + day:                                 true,
		"SELECT INCREASE(x) FROM devices GROUP BY deviceId, " + day + " HOLD Duration(day, 1)": true,
		"SELECT LAG(x) OVER (PARTITION BY deviceId LIMIT DURATION(day, 1)) FROM devices":       true,
		"SELECT x FROM devices WHERE id <> 7":                                                  true,

		"SELECT x FROM devices WHERE id = 1": false,
		"SELECT * FROM devices":              false,
		"SELECT deviceId FROM devices TIMESTAMP BY DATEADD(second, x, '2026-01-01')": false,
		"SELECT ts, id FROM devices":                                                                 false,
		"SELECT id, x FROM devices":                                                                  false,
		"SELECT kind, x FROM devices":                                                                false,
		"SELECT x FROM devices WHERE cell < 6":                                                       false,
		"SELECT COUNT(*) FROM devices GROUP BY " + day:                                               false,
		"SELECT MAX(x) FROM devices GROUP BY cell, " + day:                                           false,
		"SELECT MAX(CASE WHEN cell = 5 THEN x END) FROM devices GROUP BY " + day:                     false,
		"SELECT INCREASE(x) FROM devices GROUP BY deviceId, cell, " + day + " HOLD Duration(day, 1)": false,
		"SELECT LAG(x) OVER (PARTITION BY cell LIMIT DURATION(day, 1)) FROM devices":                 false,
	} {
		for _, messages := range [][]string{byTopic, inBatch} {
			if got := warningOf(t, query, messages...); (got != "") != warns {
				t.Errorf("%s over %s: the warning is %q", query, messages, got)
			}
		}
	}

	for query, warns := range map[string]bool{
		"SELECT x FROM devices WHERE " + topicColumn + " LIKE 'r/%'":                                                true,
		"SELECT x FROM devices WHERE " + topicColumn + " = 'r/0'":                                                   false,
		"SELECT MAX(x) FROM devices GROUP BY " + topicColumn + ", " + day:                                           false,
		"SELECT INCREASE(x) FROM devices GROUP BY deviceId, " + topicColumn + ", " + day + " HOLD Duration(day, 1)": false,
	} {
		if got := warningOf(t, query, byTopic...); strings.Contains(got, `x on "r/0" and on "r/1"`) != warns {
			t.Errorf("%s: the warning is %q", query, got)
		}
	}
}

func TestABusySenderLeavesQuotaForOthers(t *testing.T) {
	t.Parallel()
	var quota twoseries.Quota
	taken := 0
	for range 1000 {
		if quota.Take("busy") {
			taken++
		}
	}
	if taken == 0 || taken > 100 || !quota.Take("quiet") {
		t.Errorf("the busy sender has had %d messages, or the quiet one none", taken)
	}
}
