package conditions

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/sql/fields"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

func TestEachRuleSeesOnlyTheLastValuesThatAreYoungEnoughForIt(t *testing.T) {
	const when = "go = 1 AND a.n / 2 = 0.5 AND s = 'x' AND b AND GetArrayLength(list) = 2"
	r := newRig(t, alarm.Rule{When: when, Remember: "2s"}, alarm.Rule{When: when, Remember: "1s"}, alarm.Rule{When: when})
	r.expect("d", `{"a":{"n":1.0},"s":"x","b":true,"list":[1,{}]}`, "")
	r.expect("other", `{"go":1}`, "")
	if got := r.send("d", `{"go":1,"s":null}`); !strings.HasPrefix(got, "r0 raised d/d ") || strings.Contains(got, ";") || !strings.Contains(got, `"s":"x","b":true,"list":[1,{}]`) {
		t.Errorf("got %s", got)
	}
}

func TestAValueThatIsTooLongReplacesTheLastValueAndIsReported(t *testing.T) {
	r := newRig(t, alarm.Rule{When: "s = 'x' AND t > 1", Remember: "1h"})
	r.expect("d", `{"s":"x"}`, "")
	r.expect("d", `{"s":"`+strings.Repeat("y", 256)+`"}`, "")
	r.expect("d", `{"t":2}`, "")
	if p := r.Problems("r0"); p.Skipped != 1 || !strings.Contains(p.Reason, "the last value of s is too long") {
		t.Errorf("got %+v", p)
	}
}

func TestAHeartbeatDoesNotRepeatARememberedEvent(t *testing.T) {
	const raised, cleared = `r0 raised d/d {"animal":1}`, `r0 cleared d/d {"animal":1}`
	r := newRig(t, alarm.Rule{When: "animal = 1", Remember: "30d", ClearAfter: "2500ms"})
	r.expect("d", `{"animal":1}`, raised)
	for _, want := range []string{"", "", cleared, ""} {
		r.expect("d", `{"battery":90}`, want)
	}
	r.expect("d", `{"animal":1}`, raised)
	if _, err := r.tracker.Clear(nil, tracker.Clearing{Rule: "r0", Key: "d", By: "oli"}, r.record.Arrival); err != nil {
		t.Fatal(err)
	}
	r.expect("d", `{"battery":90}`, cleared)
	r.record.Arrival += 20 * 24 * windows.Hour
	r.expect("d", `{"battery":90}`, "")
	r.expect("d", `{"animal":1}`, raised)
}

func TestFieldsThatOvertakeEachOtherAreJudgedTogether(t *testing.T) {
	r := newRig(t, alarm.Rule{When: "t > 8 AND door = 'open'", Remember: "1h", TimestampBy: "ts", OutOfOrder: "5s"})
	at := func(seconds time.Duration) string { return t0.Add(seconds * time.Second).Format(time.RFC3339) }
	r.expect("d", `{"t":9,"ts":"`+at(1)+`"}`, "")
	r.expect("d", `{"door":"open","ts":"`+at(0)+`"}`, "")
	r.tracker.Advance("", r.record.Arrival+windows.Minute)
	if got, want := r.events(), `r0 raised d/d {"t":9,"door":"open"}`; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTheStoredBytesOfLastValues(t *testing.T) {
	r := newRig(t, alarm.Rule{When: "i + f > 9 AND s = 'x' AND b", Remember: "1h"})
	r.record.Key, r.record.Value = []byte("d"), []byte(`{"s":"x","b":true}`)
	r.Apply(0, &r.record, Sender{})
	r.record.Value, r.record.Arrival = []byte(`{"i":1,"f":0.5}`), r.record.Arrival+1
	r.Apply(0, &r.record, Sender{})
	_, records := r.tracker.Take()
	first, last := records[0], records[len(records)-1]
	got := fmt.Sprintf("%s %s\n%s %x", first.Key, first.Value[1:], last.Key, last.Value)
	const want = `f0ea63b84547c06a4 {"fields":{"b":4,"f":2,"i":1,"s":3},"last":4,"keep":36000000000}
v0ea63b84547c06a4/d 01828094d4d7b4e43e01000100000000000000010200023fe000000000000003020301780402040474727565`
	if got != want {
		t.Errorf("the records are %q", got)
	}
}

func TestLastValuesLeaveRoomForAlarmsAndApplyKnowsHowMuch(t *testing.T) {
	const maxBytes = 1 << 20
	rule := alarm.Rule{Name: "r", When: "t > 30 AND h > 1", Remember: "1h"}
	r := &rig{Evaluator: NewEvaluator(tracker.New(tracker.Options{MaxBytes: maxBytes}), ""), tb: t}
	r.record.Arrival = windows.TickOf(t0)
	r.set(alarm.Stored{Rule: rule, Created: t0, Applied: t0})
	var fitted int64
	for ; r.tracker.Rule("r").Ignored().NoMemory == 0; fitted++ {
		r.record.Arrival = windows.TickOf(t0)
		r.send(fmt.Sprintf("device-%013d", fitted), `{"t":1,"h":2}`)
	}
	r.expect("late", `{"t":31,"h":2}`, `r raised late/late {"t":31,"h":2}`)
	if fewer, more := MemoryWarnings(rule, nil, fitted*8/10, maxBytes), MemoryWarnings(rule, nil, fitted, maxBytes); len(fewer) != 0 || len(more) != 1 {
		t.Errorf("%d devices fit, and the warnings are %q and %q", fitted, fewer, more)
	}
	if r.tracker.Advance("", windows.TickOf(t0)+2*windows.Hour); r.tracker.Used() > 1000 {
		t.Errorf("expired values still take %d bytes", r.tracker.Used())
	}
	if got := MemoryWarnings(alarm.Rule{Silent: "1h", Notify: []string{"ops"}, Remind: "1h"}, nil, 1_000_000, 64<<20); len(got) != 1 || !strings.HasPrefix(got[0], "remind: ") {
		t.Errorf("the warnings about reminders are %q", got)
	}
}

func TestFieldsThatNeverComeTogetherGetAWarning(t *testing.T) {
	sample := fields.NewSample(pipeline.Payload{})
	for _, payload := range []string{`{"a":1,"b":1,"c":null}`, `{"b":1,"C":{"d":1}}`} {
		sample.Add([]byte(payload))
	}
	for when, want := range map[string]bool{"a > b": false, "b > c.d": false, "a > c.d": true, "a > 1 OR c IS NULL": true, "a > missing": false} {
		if got := Warnings(alarm.Rule{When: when}, sample); strings.Contains(fmt.Sprint(got), "set remember") != want {
			t.Errorf("%s: got %q", when, got)
		}
	}
}

func FuzzLastValues(f *testing.F) {
	f.Add([]byte{1, 0, lastJSON, 2, '[', ']', 2, 0, lastInteger, 0})
	f.Fuzz(func(_ *testing.T, stored []byte) {
		field := &lastField{number: 1}
		m := &memory{fields: []*lastField{field}}
		if m.load(stored, 0); field.value != nil && field.value[0] != lastTooLong {
			decodeLast(field.value)
		}
	})
}
