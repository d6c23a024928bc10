package sql

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

func TestHabitsOfOtherDialectsGetAWarning(t *testing.T) {
	const counted = ") SELECT COUNT(*) FROM d GROUP BY TumblingWindow(hour, 1)"
	for _, c := range []struct {
		finite       bool
		script, want string
	}{
		{false, "SELECT v ^ 2 FROM s", "POWER"},
		{false, "SELECT 10 ^ (db / 10) FROM s", "POWER"},
		{false, "SELECT a ^ b, a ^ 1, a ^ 255, flags ^ 4 FROM s", ""},
		{false, "SELECT (v ^ 2) & 3 FROM s", ""},
		{false, "SELECT c * (9 / 5) FROM s", "5.0"},
		{false, "SELECT c * (10 / 5), 1 / 0 FROM s", ""},
		{false, "SELECT v FROM s WHERE a UNION SELECT v FROM s WHERE b", "duplicate"},
		{false, "SELECT v FROM s UNION SELECT v FROM r", ""},
		{true, "SELECT v FROM s UNION SELECT v FROM r", "DISTINCT"},
		{true, "SELECT v FROM s UNION ALL SELECT v FROM s", ""},
		{true, "SELECT k = 'a', v FROM s UNION SELECT k = 'b', v FROM s", ""},
		{false, "SELECT lit = 1 FROM s", "(lit = 1)"},
		{false, "SELECT lit = true AND v > 1 FROM s", "does not compare"},
		{true, "SELECT door = 'open' FROM s", "does not compare"},
		{false, "SELECT door = 'open' FROM s WHERE door IS NOT NULL", "does not compare"},
		{false, "SELECT kind = 'alert', v FROM s", ""},
		{true, "SELECT version = 1, total = a + b FROM s", ""},
		{true, "WITH d AS (SELECT DISTINCT v, ts FROM s TIMESTAMP BY ts" + counted, "one instant"},
		{true, "WITH d AS (SELECT DISTINCT v FROM s) SELECT LAG(v) OVER (LIMIT DURATION(hour, 1)) FROM d", "one instant"},
		{true, "WITH d AS (SELECT v FROM s TIMESTAMP BY ts GROUP BY v, System.Timestamp()" + counted, ""},
		{true, "WITH d AS (SELECT DISTINCT v FROM s) SELECT COUNT(*) FROM d", ""},
	} {
		queries, err := Compile(c.script, Options{Finite: c.finite, SinglePartition: true})
		if err != nil {
			t.Fatalf("%s: %v", c.script, err)
		}
		if got := queries[0].Warnings; len(got) != min(len(c.want), 1) || !strings.Contains(fmt.Sprint(got), c.want) {
			t.Errorf("%s has the warnings %v, want %q", c.script, got, c.want)
		}
	}
	if x, err := CompileExpression("v ^ 2 > 9", "s", AsCondition); err != nil || len(x.Query.Warnings) != 1 {
		t.Errorf("an expression with ^ has no warning: %v", err)
	}
}

func TestAnExpressionOrdersNumbersInStringsByValue(t *testing.T) {
	for _, c := range []struct {
		text             string
		want, wantRemark bool
	}{
		{"low < mid AND high > mid AND low <= mid AND high >= mid AND mid BETWEEN low AND high", true, false},
		{"mid = '30.0'", false, false},
		{"CAST(low AS nvarchar(max)) > mid AND word > 'a'", true, false},
		{"version < '2.0'", true, true},
		{"mid < 'A'", true, false},
	} {
		x, err := CompileExpression(c.text, "s", AsCondition)
		if err != nil {
			t.Fatal(err)
		}
		s, remarked := NewScanner(x.Query), false
		s.Env(0).Remarks = func(remark.Event) { remarked = true }
		if err := s.Scan([]byte(`{"low":"9.5","mid":"30","high":"100.5","word":"none","version":"1.2.3"}`), &Envelope{}); err != nil {
			t.Fatal(err)
		}
		if got, known := x.Truth(s.Env(0)); !known || got != c.want || remarked != c.wantRemark {
			t.Errorf("%s: value %t, known %t, remark %t", c.text, got, known, remarked)
		}
	}
}

func TestAnExpressionDoesNotOrderAWordAndANumber(t *testing.T) {
	payload := `{"mid":"30","word":"unavailable","empty":"","long":"` + strings.Repeat("error ", 20) + `"}`
	for _, text := range []string{"word > mid", "mid <= word", "word > '30'", "empty < mid", "long > mid", "word NOT BETWEEN '1' AND mid"} {
		x, err := CompileExpression(text, "s", AsCondition)
		if err != nil {
			t.Fatal(err)
		}
		var events []remark.Event
		s := NewScanner(x.Query)
		s.Env(0).Remarks = func(e remark.Event) { events = append(events, e) }
		if err := s.Scan([]byte(payload), &Envelope{}); err != nil {
			t.Fatal(err)
		}
		if _, known := x.Truth(s.Env(0)); known || len(events) != 1 || events[0].Kind != remark.Mismatch || events[0].Value.Str() == "30" {
			t.Errorf("%s: known %t, remarks %v", text, known, events)
		}
	}
}

func TestTheCountOfADoubtIsExactOrSaysThatItIsRough(t *testing.T) {
	for _, c := range []struct {
		finite bool
		step   windows.Tick
		want   string
	}{
		{true, 0, "5100 integer divisions"},
		{false, windows.Second, "5100 integer divisions"},
		{false, 0, "about 5122 integer divisions"},
	} {
		d := &doubtful{kind: remark.Remainder, text: func() string { return "c / 2" }, finite: c.finite}
		var env, otherPartition Env
		var tally remark.Tally
		add := func(e remark.Event) { tally.Add(&e) }
		for range 5100 {
			env.Timestamp += c.step
			env.doubt(d).Suspect(add, &windows.Value{}, nil)
		}
		otherPartition.doubt(d).Confirm(add)
		if got := tally.Lines(""); len(got) != 1 || !strings.HasPrefix(got[0], c.want) {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
