package analytic

import (
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

var (
	bigint = windows.BigintOf
	float  = windows.FloatOf
	text   = windows.StringOf
)

func TestAggregatesOfUnusualValues(t *testing.T) {
	saturating, asText := aggregate(windows.Sum, 2), aggregate(windows.Max, 9)
	saturating.Aggregate.Overflow, asText.Aggregate.Text = windows.OverflowSaturate, true
	for _, c := range []struct {
		name    string
		call    sql.AnalyticCall
		values  []windows.Value
		want    string
		letters []string
	}{
		{"a huge value leaves no trace", aggregate(windows.Sum, 2), []windows.Value{float(1e20), float(0.1), float(0.2), bigint(1), bigint(2)},
			"1e+20f|1e+20f|0.30000000000000004f|1.2f|3", nil},
		{"numbers in quotes count", aggregate(windows.Avg, 9), []windows.Value{text("1"), text("warm"), {}, bigint(2), float(math.Inf(1))},
			"1f|1f|1f|1.5f|1.5f", []string{"AVG: the argument is not a number", "AVG: the argument is not a number"}},
		{"an overflow passes", aggregate(windows.Sum, 2), []windows.Value{bigint(math.MaxInt64), bigint(1), bigint(2)},
			"9223372036854775807|NULL|3", []string{"SUM: the sum is outside the range of bigint"}},
		{"an overflow can saturate", saturating, []windows.Value{bigint(math.MinInt64), bigint(-1)}, "-9223372036854775808|-9223372036854775808", nil},
		{"an infinite sum passes", aggregate(windows.Sum, 2), []windows.Value{float(1e308), float(1e308), float(0)},
			"1e+308f|NULL|1e+308f", []string{"SUM: the aggregate's result is not a finite number"}},
		{"a large mean does not hide the variance", aggregate(windows.Var, 9), []windows.Value{float(1e15 + 1), float(1e15 + 2), float(1e15 + 3)}, "NULL|0.5f|1f", nil},
		{"text orders as numbers", aggregate(windows.Max, 9), []windows.Value{text("9"), text("10"), text("2024-01-01T02:50:00+02:00"), text("off")},
			`"9"|"10"|"10"|"10"`, nil},
		{"text orders as times", aggregate(windows.Max, 9), []windows.Value{text("2024-01-01T02:50:00+02:00"), text("2024-01-01T02:10:00+01:00"), windows.ArrayOf(nil)},
			`"2024-01-01T02:50:00+02:00"|"2024-01-01T02:10:00+01:00"|"2024-01-01T02:10:00+01:00"`, []string{"MAX: a record or an array has no order"}},
		{"a cast orders as text", asText, []windows.Value{text("10"), text("9"), text("9\x00")}, `"10"|"9"|"9\x00"`, nil},
	} {
		r := newRig(t, 1<<30, c.call)
		for i, v := range c.values {
			r.feed(windows.Tick(i), "", v)
		}
		if got := strings.Join(r.emitted, "|"); got != c.want || !slices.EqualFunc(r.letters, c.letters, strings.HasPrefix) {
			t.Errorf("%s:\n got %s %q\nwant %s %q", c.name, got, r.letters, c.want, c.letters)
		}
	}
}

func TestKeysKeepOnlyWhatIsNeeded(t *testing.T) {
	r := newRig(t, 1<<30, call(sql.AnalyticLag, windows.Day, 3), call(sql.AnalyticLast, windows.Day, 0), call(sql.AnalyticIsFirst, windows.Day, 0),
		aggregate(windows.Max, windows.Day), detector(sql.AnalyticSpikeAndDip, 95, 10))
	r.quiet = true
	for i := range 2000 {
		r.feed(windows.Tick(i), "", bigint(int64(i/100)))
	}
	if size := r.Size(); size.Entries != 1 || size.Keys != 1 || size.Memory > 16<<10 {
		t.Errorf("the stage holds %+v", size)
	}
}

func TestHotKeyStaysWithinTheBudgetAndCommitsOnlyItsChanges(t *testing.T) {
	const rows, budget = 30_000, 128 << 10
	r := newRig(t, budget, aggregate(windows.Sum, rows/2), aggregate(windows.Min, rows/2), call(sql.AnalyticLag, rows, rows/3))
	r.quiet = true
	for i := range int64(rows) {
		if r.feed(windows.Tick(i), "hot", bigint(i)); r.budget.Used() > budget*5/4 {
			t.Fatalf("after %d rows, the stage holds %d bytes", i, r.budget.Used())
		}
		if i%3000 == 0 {
			r.commit()
		}
	}
	if got, want := show(r.newest...), "337492500 15000 19999"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	r.commit()
	before := r.store.Written
	r.feed(rows, "hot", bigint(rows))
	if r.commit(); r.store.Written-before > 8<<10 {
		t.Errorf("the commit of one row has written %d bytes", r.store.Written-before)
	}
}

func TestCollectIsCutOff(t *testing.T) {
	r := newRig(t, 1<<30, call(sql.AnalyticCollect, windows.Day, 0))
	r.quiet = true
	for i := range 4 {
		r.feed(windows.Tick(i), "", text(strings.Repeat("x", 600<<10)))
	}
	if n := len(r.newest[0].Array()); n != 2 || len(r.letters) != 2 || !strings.Contains(r.letters[0], "only the first values") {
		t.Errorf("got %d values and the dead letters %q", n, r.letters)
	}
}

func TestExplainCountsTheWaitingRowsOfAKey(t *testing.T) {
	r := newRig(t, 1<<30, call(sql.AnalyticLag, 10, 1))
	for i, key := range []string{"a", "b", "b"} {
		r.must(r.Add(0, &stage.Row{Time: windows.Tick(i), Key: []byte(key), Values: []windows.Value{{}}}))
	}
	if p, ok, err := r.Explain([]byte("b")); !ok || err != nil || p.Time != 1 || !strings.HasPrefix(p.Text, "2 rows are waiting") {
		t.Errorf("got %+v, %t, %v", p, ok, err)
	}
	if _, ok, _ := r.Explain([]byte("c")); ok {
		t.Error("a key without rows is waiting")
	}
}

func storedCalls() []sql.AnalyticCall {
	return []sql.AnalyticCall{call(sql.AnalyticLag, 100, 1), aggregate(windows.Var, 100), detector(sql.AnalyticChangePoint, 95, 1)}
}

func TestStoredHistory(t *testing.T) {
	r := newRig(t, 1<<30, storedCalls()...)
	r.feed(1, "k", bigint(3))
	r.feed(2, "k", float(-0.5))
	const want = "01" + // the version
		"020000" + "00" + "24" + "09" + "0200000000000000" + "04000000000000e0bf" + "00" + // LAG
		"040000" + "00" + "3a" + "02" + "0100000000000000" + "0306" + "09" + "0200000000000000" + "04000000000000e0bf" + // the queue of VAR
		"02" + "02" + "02010205" + "02030225" + // one float, the sum 5/2 and the squares 37/4
		"020000" + "00" + "22" + "08" + "0200000000000000" + "000000000000e0bf" + // the queue of the detector
		"04" + "80b48913" + "bacc81d9e8e9bce27f" + "80808080808080f07f" + "bacc81d9e8e9bce27f" + "80808080808080f07f"
	if got := hex.EncodeToString(appendHistory(nil, &r.histories.Peek([]byte("k")).Value)); got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
	if got := hex.EncodeToString(r.chunkName(&queue{id: 2}, 7)); got != "016b"+"00000002"+"0000000000000007" {
		t.Errorf("the name of a chunk is %s", got)
	}
}

// FuzzHistory shows that damaged state causes an error, and never a panic or an endless loop.
func FuzzHistory(f *testing.F) {
	r := newRig(f, 1<<30, storedCalls()...)
	for i := range 40 {
		r.feed(windows.Tick(i), "k", float(float64(i)/3))
		if i%13 == 0 {
			f.Add(appendHistory(nil, &r.histories.Peek([]byte("k")).Value))
		}
	}
	f.Fuzz(func(t *testing.T, stored []byte) {
		r := newRig(t, 1<<30, storedCalls()...)
		e, _ := r.histories.Open([]byte("k"))
		err := r.decodeHistory(slices.Clone(stored), &e.Value)
		if err == nil {
			r.must(r.Add(0, &stage.Row{Time: 120, Key: []byte("k"), Values: []windows.Value{bigint(1)}}))
			err = r.Advance(windows.MaxTick)
		}
		if err != nil && !errors.Is(err, windows.ErrState) {
			t.Fatal(err)
		}
	})
}

func BenchmarkStage(b *testing.B) {
	const duration = 100_000
	for _, c := range []sql.AnalyticCall{call(sql.AnalyticLag, duration, 1), aggregate(windows.Avg, duration), aggregate(windows.Stdev, duration),
		aggregate(windows.Max, duration), detector(sql.AnalyticSpikeAndDip, 95, 120), detector(sql.AnalyticChangePoint, 95, 120)} {
		b.Run(c.Text, func(b *testing.B) {
			r := newRig(b, 1<<30, c)
			r.quiet = true
			keys := make([][]byte, 100)
			for i := range keys {
				keys[i] = fmt.Appendf(nil, "device-%d", i)
			}
			row := stage.Row{Values: make([]windows.Value, 1)}
			for i := 0; b.Loop(); i++ {
				row.Time, row.Key, row.Values[0] = windows.Tick(i), keys[i%len(keys)], float(float64(i*7919%1000)/10)
				r.must(r.Add(0, &row))
				r.must(r.Advance(row.Time))
			}
		})
	}
}
