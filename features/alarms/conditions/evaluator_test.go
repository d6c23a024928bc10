package conditions

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

var t0 = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// rig is a tracker with an evaluator. Its records arrive one second apart.
type rig struct {
	*Evaluator
	tb     testing.TB
	record partition.Record
	sender Sender
}

func newRig(tb testing.TB, rules ...alarm.Rule) *rig {
	tb.Helper()
	r := &rig{Evaluator: NewEvaluator(tracker.New(tracker.Options{}), rules[0].Topic), tb: tb}
	r.record.Arrival, r.record.Offset = windows.TickOf(t0), -1
	for i, rule := range rules {
		rule.Name = fmt.Sprint("r", i)
		rule, err := Check(rule)
		if err != nil {
			tb.Fatal(err)
		}
		r.tracker.SetRule(alarm.Stored{Rule: rule, Created: t0, Applied: t0}, r.record.Arrival)
	}
	r.Sync()
	return r
}

func (r *rig) set(s alarm.Stored) {
	r.tracker.SetRule(s, r.record.Arrival)
	r.Sync()
}

// send applies a record, and returns the events as "RULE STATE KEY/DEVICE VALUES".
func (r *rig) send(key, payload string, headers ...partition.Header) string {
	r.record = partition.Record{Offset: r.record.Offset + 1, Arrival: r.record.Arrival + windows.Second, Key: []byte(key), Value: []byte(payload), Headers: headers}
	r.Apply(0, &r.record, r.sender)
	clear(r.record.Key) // nothing may refer to the record afterwards
	clear(r.record.Value)
	return r.events()
}

func (r *rig) events() string {
	var lines []string
	for _, e := range r.tracker.TakeEvents() {
		if !json.Valid(e.Values) || !utf8.Valid(e.Values) || len(e.Values) > alarm.MaxValuesBytes {
			r.tb.Errorf("invalid values of %d bytes: %s", len(e.Values), e.Values)
		}
		if e.DeviceID == nil {
			e.DeviceID = new("")
		}
		lines = append(lines, fmt.Sprintf("%s %s %s/%s %s", e.Rule, e.State, e.Key, *e.DeviceID, e.Values))
	}
	return strings.Join(lines, "; ")
}

func (r *rig) expect(key, payload, want string, headers ...partition.Header) {
	r.tb.Helper()
	if got := r.send(key, payload, headers...); got != want {
		r.tb.Errorf("after %.80q:\ngot  %s\nwant %s", payload, got, want)
	}
}

func header(key, value string) partition.Header {
	return partition.Header{Key: key, Value: []byte(value)}
}

func TestConditionsHaveThreeValues(t *testing.T) {
	r := newRig(t, alarm.Rule{When: "t > 30"}, alarm.Rule{When: "t > 30", Clear: "t < 28 OR reset"})
	r.expect("a", `{"t":20}`, "")
	r.expect("a", `{"T":"31.5"}`, `r0 raised a/a {"t":"31.5"}; r1 raised a/a {"t":"31.5","reset":null}`)
	r.expect("a", `{"humidity":1}`, "")
	r.expect("a", `{"t":40,"reset":true}`, "")
	r.expect("b", `{"t":20}`, "")
	r.expect("a", `{"t":20}`, "", header(device.HeaderKind, device.KindDelete))
	r.expect("a", `{"t":29}`, `r0 cleared a/a {"t":29}`, header(device.HeaderModule, "m"))
	r.expect("a", `{"reset":true}`, `r1 cleared a/a {"t":null,"reset":true}`)
	if p := r.Problems("r1"); p != (Problems{}) {
		t.Errorf("a missing field is reported as %+v", p)
	}
}

func TestEachEventOfAPayloadCounts(t *testing.T) {
	var compressed bytes.Buffer
	w := gzip.NewWriter(&compressed)
	if _, err := w.Write([]byte(`[{"t":31},{"t":1}]`)); err != nil || w.Close() != nil {
		t.Fatal(err)
	}
	r := newRig(t, alarm.Rule{When: "t > 30"})
	for _, payload := range []string{`[{"t":31},7,{"t":1}]`, "{\"t\":31}\n{\"t\":\n{\"t\":1}", compressed.String()} {
		r.expect("a", payload, `r0 raised a/a {"t":31}; r0 cleared a/a {"t":1}`)
	}
	if p := r.Problems("r0"); p.Skipped != 2 {
		t.Errorf("%+v, want two skipped events", p)
	}
}

func TestRulesReadTwinsPropertiesAndTheSelection(t *testing.T) {
	r := newRig(t,
		alarm.Rule{When: "t > $twin.properties.desired.limit", Devices: "tags.site = 'milan'"},
		alarm.Rule{When: "GetMetadataPropertyValue(devices, '[User].[level]') = 'high' AND IoTHub.MessageId = 'm1'"},
		alarm.Rule{When: "motor.t > t AND t > 100", Devices: "tags.site = 'milan'"})
	if paths := fmt.Sprint(r.TwinPaths()); paths != "[[properties desired limit]]" || !slices.Equal(r.Selectors(), []string{"tags.site = 'milan'"}) {
		t.Fatalf("the rules need %s and %q", paths, r.Selectors())
	}
	r.sender.Twin = []windows.Value{windows.BigintOf(25)}
	r.expect("a", `{"t":26}`, "")
	r.sender.Selected = []bool{true}
	r.expect("a", `{"t":26}`, `r0 raised a/a {"t":26,"limit":25}`)
	r.expect("a", `{"t":101,"motor":{"t":102}}`, `r1 raised a/a {}; r2 raised a/a {"motor.t":102,"t":101}`, header(device.HeaderBag, "%24.mid=m1&level=high"))
}

func TestKeysOfATopic(t *testing.T) {
	r := newRig(t, alarm.Rule{Topic: "rows", When: "t > 30", Key: "site"}, alarm.Rule{Topic: "rows", When: "t > 30"})
	r.expect("", `{"t":31,"site":"milan","deviceId":"a"}`, `r0 raised milan/a {"t":31}; r1 raised a/a {"t":31}`)
	r.expect("", `{"t":31,"site":7.0}`, `r0 raised 7/ {"t":31}`)
	r.expect("", `{"t":31,"site":true}`, `r0 raised true/ {"t":31}`)
	for _, site := range []string{`null`, `""`, `[1]`, `{}`, `"` + strings.Repeat("x", 257) + `"`} {
		r.expect("", `{"t":31,"site":`+site+`}`, "")
	}
	const reason = "key: the value is longer than 256 bytes"
	want := Problems{Skipped: 5, Reason: reason}
	if got := r.Problems("r0"); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestRepairedRowsNeitherRaiseNorClear(t *testing.T) {
	r := newRig(t, alarm.Rule{Topic: "rows", When: "t > 30"})
	label := func(l rowid.Label) partition.Header {
		return partition.Header{Key: rowid.Header, Value: l.Append(nil, nil)}
	}
	r.expect("", `{"t":31,"deviceId":"a"}`, "", label(rowid.Label{Repaired: true}))
	r.expect("", `{"t":31,"deviceId":"a"}`, `r0 raised a/a {"t":31}`, label(rowid.Label{}))
	r.expect("", `{"t":1,"deviceId":"a"}`, "", label(rowid.Label{Repaired: true}))
	if got := r.Problems("r0").Skipped; got != 2 {
		t.Errorf("%d rows count as skipped, want 2", got)
	}
}

func TestSkippedMessagesAreCountedOnceAndExplained(t *testing.T) {
	for _, c := range []struct {
		rule          alarm.Rule
		payload, want string
	}{
		{alarm.Rule{When: "t > 30"}, `{"t":"hot"}`, `when: the condition is NULL because a value has the wrong type`},
		{alarm.Rule{When: "CAST(t AS float) > 30 OR true"}, `{"t":"hot"}`, "when: CAST(t AS float): cannot cast"},
		{alarm.Rule{When: "t > 30", Clear: "t < 1", TimestampBy: "EventEnqueuedUtcTime"}, `{"t":[]}`, "clear: the condition is NULL"},
		{alarm.Rule{When: "t > 30", TimestampBy: "ts"}, `{"t":31,"ts":1767225600}`, "timestamp-by: ts: the value of TIMESTAMP BY is a number"},
		{alarm.Rule{When: "t > 30"}, "\x01\x02", "cannot read the payload at byte 0"},
		{alarm.Rule{When: "t > 30"}, "", "cannot read the payload at byte 0: the payload is empty"},
		{alarm.Rule{Silent: "1m", Key: "site"}, `{}`, "key: the value is NULL or missing"},
	} {
		r := newRig(t, c.rule)
		r.expect("a", c.payload, "")
		if p := r.Problems("r0"); p.Skipped != 1 || !strings.HasPrefix(p.Reason, c.want) {
			t.Errorf("%+v, want %s", p, c.want)
		}
		if got := r.Remarks("r0", windows.Day).RuleLines(""); len(got) != 1 || !strings.Contains(got[0], `(example from "a" at 2026-01-01T00:00:01Z: `) {
			t.Errorf("%s: the remarks are %q", c.want, got)
		}
	}
}

func TestEventTimeOrdersTheMessagesOfAKey(t *testing.T) {
	r := newRig(t, alarm.Rule{When: "t > 30 AND DATEPART(year, System.Timestamp()) = 2025", TimestampBy: "ts"})
	r.expect("a", `{"t":20,"ts":"2025-01-01T00:00:10Z"}`, "")
	r.expect("a", `{"t":31,"ts":"2025-01-01T00:00:09Z"}`, "") // late, which only the normal message shows
	r.expect("a", `{"t":32,"ts":"2025-01-01T00:00:11Z"}`, `r0 raised a/a {"t":32}`)
	if got := r.Remarks("r0", windows.Day).RuleLines(""); len(got) != 1 || !strings.HasPrefix(got[0], "1 record arrived out of order, up to 1s") || !strings.HasSuffix(got[0], "--out-of-order") {
		t.Errorf("the remarks are %q", got)
	}
}

func TestAnyPayloadEndsASilence(t *testing.T) {
	r := newRig(t, alarm.Rule{Silent: "1m"}, alarm.Rule{Silent: "2m"}, alarm.Rule{Silent: "1m", Key: "$twin.tags.site"})
	r.sender.Twin = []windows.Value{windows.StringOf("milan")}
	r.send("a", "\x01")
	r.record.Arrival += 5 * windows.Minute
	r.tracker.Advance("", r.record.Arrival)
	if got := r.events(); strings.Count(got, "raised") != 3 || !strings.Contains(got, "r2 raised milan/ ") {
		t.Errorf("after the silence: %s", got)
	}
	if got := r.send("a", ""); strings.Count(got, "cleared") != 3 {
		t.Errorf("after a message: %s", got)
	}
}

func TestSyncTakesNewVersionsAndReportsRulesThatCannotRun(t *testing.T) {
	r := newRig(t, alarm.Rule{When: "t > 30"})
	r.send("a", "?")
	r.set(alarm.Stored{Rule: alarm.Rule{Name: "broken", When: "t >"}})
	if !strings.Contains(r.Problems("broken").Fatal, "cannot run") || r.Problems("r0").Skipped != 1 {
		t.Errorf("%+v, %+v", r.Problems("broken"), r.Problems("r0"))
	}
	r.set(alarm.Stored{Rule: alarm.Rule{Name: "r0", When: "h > 5"}, Created: t0, Applied: t0.Add(time.Second)})
	r.expect("a", `{"t":31,"h":5}`, "")
	r.expect("a", `{"t":31,"h":7}`, `r0 raised a/a {"h":7}`)
}

func TestLongValuesAreCut(t *testing.T) {
	r := newRig(t, alarm.Rule{When: "text IS NOT NULL AND list IS NOT NULL AND t > 30"})
	got := r.send("a", `{"t":31,"text":"`+strings.Repeat(`é\u0001`, 2000)+`","list":[`+strings.Repeat("1,", 2000)+`1]}`)
	if !strings.Contains(got, `…","list":"[1,1,`) || !strings.HasSuffix(got, `…","t":31}`) {
		t.Errorf("got %s", got)
	}
	var names []string
	for i := range 150 {
		names = append(names, fmt.Sprintf("a_long_name_%d", i))
	}
	r = newRig(t, alarm.Rule{When: "COALESCE(" + strings.Join(names, ",") + ") = 1"})
	if got := r.send("a", `{"a_long_name_0":1}`); !strings.HasPrefix(got, `r0 raised a/a {"a_long_name_0":1,`) {
		t.Errorf("got %s", got)
	}
}

// hundredRules returns a rig with 100 rules, half of which have an active alarm for another device, and a
// function that applies a normal message.
func hundredRules(tb testing.TB) (apply func()) {
	tb.Helper()
	rules := []alarm.Rule{{Silent: "10m"}}
	for i := 1; i < 100; i++ {
		field := []string{"temperature", "humidity", "pressure", "battery"}[i%4]
		rules = append(rules, alarm.Rule{When: fmt.Sprintf("%s > %d", field, 2000+i), Clear: field + " < 1900", Key: []string{"", "", "site"}[i%3]})
	}
	r := newRig(tb, rules...)
	r.send("other", `{"site":"turin","temperature":3000,"pressure":3000}`)
	record := &partition.Record{
		Arrival: r.record.Arrival, Key: []byte("sensor-1"), Headers: []partition.Header{header(device.HeaderKind, device.KindTelemetry)},
		Value: []byte(`{"site":"milan","temperature":21.5,"humidity":40,"pressure":1013.2,"battery":87,"status":"ok"}`),
	}
	return func() { r.Apply(0, record, Sender{}) }
}

func TestANormalMessageAllocatesNothing(t *testing.T) {
	if n := testing.AllocsPerRun(100, hundredRules(t)); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func BenchmarkHundredRules(b *testing.B) {
	apply := hundredRules(b)
	b.ReportAllocs()
	for b.Loop() {
		apply()
	}
}

// FuzzCheck checks that a valid rule has one spelling, and gives valid events for any payload.
func FuzzCheck(f *testing.F) {
	add := func(r alarm.Rule) {
		f.Add(r.When, r.Clear, r.Key, r.TimestampBy, r.Devices, r.Topic, r.For, r.Silent, `{"t":31,"text":"fail","overheated":true}`)
	}
	for _, rule := range validRules {
		add(rule)
	}
	for _, c := range invalidRules {
		add(c.rule)
	}
	for _, payload := range []string{`{"t":1e999}`, "{\"t\":\"\xff\"}", `{"t":"\ud800"}`, `{"t":"0001-01-01T00:00:00+14:00"}`} {
		f.Add("t IS NOT NULL", "", "t", "", "", "", "", "", payload)
		f.Add("t IS NOT NULL", "", "", "t", "", "", "", "", payload)
	}
	f.Fuzz(func(t *testing.T, when, clears, key, timestampBy, devices, topic, holdFor, silent, payload string) {
		rule, err := Check(alarm.Rule{Name: "r", When: when, Clear: clears, Key: key, TimestampBy: timestampBy, Devices: devices, Topic: topic, For: holdFor, Silent: silent})
		if err != nil {
			return
		}
		if again, err := Check(rule); err != nil || fmt.Sprint(again) != fmt.Sprint(rule) {
			t.Fatalf("%+v becomes %+v, %v", rule, again, err)
		}
		Warnings(rule, nil)
		r := newRig(t, rule)
		r.sender.Selected = []bool{true}
		r.send("a", payload)
	})
}

func TestTrueAndFalseAreNotValuesOfAnAlarm(t *testing.T) {
	r := newRig(t, alarm.Rule{When: "leak = true", Clear: "leak = FALSE"})
	r.expect("a", `{"leak":true}`, `r0 raised a/a {"leak":true}`)
	r.expect("a", `{"leak":false}`, `r0 cleared a/a {"leak":false}`)
}
