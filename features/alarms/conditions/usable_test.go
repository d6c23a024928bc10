package conditions

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/windows"
)

func TestWhichMessagesGiveARuleUsableValues(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		when, remember string
		first, later   string // the device sends the later message for longer than the rule's NoData
		want           alarm.Loss
	}{
		{"t > 8 AND door", "", `{"t":4,"door":false}`, `{"temp":14,"door":false}`, alarm.LossMissing},
		{"ABS(t) > 8 AND NOT door", "", `{"t":4,"door":true}`, `{"door":true}`, alarm.LossMissing},
		{"t > 8 AND door", "forever", `{"t":4,"door":false}`, `{"door":false}`, alarm.LossMissing},
		{"t > 8 AND door", "forever", `{"t":4,"door":false}`, `{"t":4}`, ""},
		{"door", "forever", `{"door":false}`, `{"battery":90}`, ""},
		{"door", "forever", `{"door":false}`, `{"DOOR":null}`, alarm.LossUnfit},
		{"p.[t:0].c > 8", "", `{"p":{"t:0":{"c":4}}}`, `{"a":[null],"p":{"id":1,"T:0":{"c":null}}}`, alarm.LossUnfit},
		{"t > 8", "", `{"t":4}`, `{"p":{"t":null},"note":"null"}`, alarm.LossMissing},
		{"t > 8", "", `{"t":4}`, `{"t":"unavailable"}`, alarm.LossUnfit},
		{"t > 8", "", `{"t":4}`, `not JSON`, alarm.LossMissing},
		{"COALESCE(t, temp) > 8 AND door", "", `{"t":4,"door":false}`, `{"temp":4,"door":false}`, ""},
		{"(a > 1 AND model = 'x') OR (b > 1 AND model = 'y')", "", `{"a":0,"model":"x"}`, `{"a":0,"model":"x"}`, ""},
	} {
		start := 1000 * windows.Hour
		tr := tracker.New(tracker.Options{})
		rule := alarm.Rule{Name: "r", When: c.when, Remember: c.remember, NoData: "5s"}
		tr.SetRule(alarm.Stored{Rule: rule, Created: start.Time(), Applied: start.Time()}, start)
		e := NewEvaluator(tr, "")
		e.Sync()
		for i, body := 0, c.first; i < 10; i, body = i+1, c.later {
			e.Apply(0, &partition.Record{Arrival: start + windows.Tick(i)*windows.Second, Key: []byte("a"), Value: []byte(body)}, Sender{})
		}
		now := start + 9*windows.Second
		tr.Advance("", now)
		got, want := tr.Status(now)[0], "0 "
		if c.want != "" {
			want = fmt.Sprintf("1 a (%s)", c.want)
		}
		if text := fmt.Sprint(got.Active, " ", got.Coverage.DescribeLost(1)); text != want {
			t.Errorf("%s with %s: the alarms and the lost devices are %q, want %q", c.when, c.later, text, want)
		}
	}
}

func TestARememberedMeasurementDoesNotHideARenamedField(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		when  string
		later []string // repeated, one each minute
		want  string
	}{
		{"t > 8 AND door", []string{`{"celsius":14,"door":true}`}, "a (missing)"},
		{"t > 8", []string{`{"celsius":14}`}, "a (missing)"},
		{"t > 8 AND door", []string{`{"t":4}`}, ""},
		{"t > 8 AND door", []string{`{"t":4}`, `{"door":true}`, `{"door":false}`, `{"door":true}`, `{"battery":9}`}, ""},
		{"t > setpoint", []string{`{"t":4}`}, ""},
	} {
		now := 1000 * windows.Hour
		tr := tracker.New(tracker.Options{})
		rule := alarm.Rule{Name: "r", When: c.when, Remember: "forever"}
		tr.SetRule(alarm.Stored{Rule: rule, Created: now.Time(), Applied: now.Time()}, now)
		e := NewEvaluator(tr, "")
		e.Sync()
		for i, body := 0, `{"t":4,"setpoint":8,"door":false}`; i <= 20; i, body = i+1, c.later[i%len(c.later)] {
			now += windows.Minute
			e.Apply(0, &partition.Record{Arrival: now, Key: []byte("a"), Value: []byte(body)}, Sender{})
		}
		tr.Advance("", now)
		if got := tr.Status(now)[0].Coverage.DescribeLost(1); got != c.want {
			t.Errorf("%s with %s: the lost devices are %q, want %q", c.when, c.later, got, c.want)
		}
	}
}

func TestARuleStartsFromTheNewestSpellingOfAField(t *testing.T) {
	t.Parallel()
	start := 1000 * windows.Hour
	tr := tracker.New(tracker.Options{})
	rule := alarm.Rule{Name: "r", When: "t > 8 AND Door", Remember: alarm.Forever}
	tr.SetRule(alarm.Stored{Rule: rule, Created: start.Time(), Applied: start.Time()}, start)
	e := NewEvaluator(tr, "")
	e.Sync()
	row := latest.Row{Ref: device.Ref{Device: "a"}}
	for i, body := range []string{`{"Door":false}`, `{"door":true}`} {
		row.Values, _ = new(latest.Merger).Merge(row.Values, 1, []byte(body), int64(1000+i))
	}
	e.ApplyLatest(&row, Sender{}, start, start)
	e.Apply(0, &partition.Record{Arrival: start, Key: []byte("a"), Value: []byte(`{"t":9}`)}, Sender{})
	if events := tr.TakeEvents(); len(events) != 1 || string(events[0].Values) != `{"t":9,"Door":true}` {
		t.Errorf("the events are %+v", events)
	}
}

func FuzzNulls(f *testing.F) {
	f.Add([]byte(`{"a":{"T":null,"b":[null]},"\u0063":null}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		var object map[string]json.RawMessage
		if json.Unmarshal(text, &object) != nil || object == nil || !utf8.Valid(text) || len(text) > maxNullBytes/4 {
			return // the scanner refuses what is no object
		}
		e := &Evaluator{text: text, turn: 1}
		for name, value := range object {
			if string(value) == "null" && !strings.ContainsRune(name, utf8.RuneError) && !e.unfit(new(newField([]string{name}, nil))) {
				t.Errorf("the member %q is not found", name)
			}
		}
	})
}
