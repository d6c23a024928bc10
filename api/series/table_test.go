package series

import (
	"fmt"
	"testing"
	"time"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
	"github.com/gemello/gemello/windows/rowid/newest"
)

func TestOnlyTheNewestVersionIsCharted(t *testing.T) {
	for name, c := range map[string]struct {
		Query
		passes int // before the time is up
		want   string
	}{
		"newest":       {Query{}, 3, "1 rows of sum 2, 1 replaced, complete true"},
		"by window":    {Query{From: time.UnixMilli(5000)}, 3, "0 rows of sum 0, 0 replaced, complete true"},
		"all versions": {Query{From: time.UnixMilli(5000), AllVersions: true}, 1, "2 rows of sum 3, 0 replaced, complete true"},
		"no time left": {Query{}, 1, "0 rows of sum 0, 0 replaced, complete false"},
	} {
		c.Value, c.Points = "n", 10
		pass := 0
		result, err := Reduce(c.Query, "t", func(_ func() float64, visit func(*Record) error) (err error) {
			pass++
			if pass > c.passes {
				return ErrTimeUp
			}
			for n := 1; n <= pass+1 && err == nil; n++ { // a further version arrives before each pass
				version := newest.Record{Labeled: true, Label: rowid.Label{End: windows.Second, Version: uint64(n)}}
				err = visit(&Record{Offset: int64(n), Timestamp: time.UnixMilli(9000), Value: fmt.Appendf(nil, `{"n":%d}`, n), Version: version})
			}
			return err
		})
		var sum float64
		for _, p := range result.All {
			sum += p.Sum
		}
		if got := fmt.Sprintf("%d rows of sum %v, %d replaced, complete %t", result.Count, sum, result.Replaced, result.Complete); got != c.want || err != nil {
			t.Errorf("%s: %s, %v; want %s", name, got, err, c.want)
		}
	}
}

func TestARangeHasTheDaysThatEndInIt(t *testing.T) {
	const secondAndThird, firstAndSecond = 4 + 8, 2 + 4
	for name, c := range map[string]struct {
		Query
		sum      float64
		byWindow bool
	}{
		"by window":    {sum: secondAndThird, byWindow: true},
		"end column":   {Query: Query{Time: "end"}, sum: secondAndThird, byWindow: true},
		"start column": {Query: Query{Time: "start"}, sum: secondAndThird},
		"all versions": {Query: Query{AllVersions: true}, sum: firstAndSecond},
	} {
		c.Value, c.Points, c.From, c.To = "n", 10, windows.Day.Time(), (3 * windows.Day).Time()
		result, err := Reduce(c.Query, "t", func(_ func() float64, visit func(*Record) error) (err error) {
			for day := windows.Tick(1); day <= 4 && err == nil; day++ {
				l := rowid.Label{Start: (day - 1) * windows.Day, End: day * windows.Day}
				row := fmt.Appendf(nil, `{"n":%d,"start":%q,"end":%q}`, 1<<day, l.Start.Time().Format(time.RFC3339), l.End.Time().Format(time.RFC3339))
				err = visit(&Record{Offset: int64(day), Timestamp: l.End.Time(), Value: row, Version: newest.Record{Labeled: true, Label: l}})
			}
			return err
		})

		var sum float64
		for _, p := range result.All {
			sum += p.Sum
		}
		if err != nil || result.Warnings != nil {
			t.Errorf("%s: %v, %v", name, result.Warnings, err)
		}
		if sum != c.sum || result.ByWindow != c.byWindow {
			t.Errorf("%s: the sum is %v, and byWindow is %t", name, sum, result.ByWindow)
		}
	}
}

func TestARowHasThePeriodOfItsWindow(t *testing.T) {
	r := NewReducer(Query{Points: 10, Rows: 2})
	day := newest.Record{Labeled: true, Label: rowid.Label{Start: windows.Day, End: 2 * windows.Day}}
	r.Add(&Record{Timestamp: time.UnixMilli(1), Value: []byte(`{}`), Version: day})
	r.Add(&Record{Timestamp: time.UnixMilli(1), Value: []byte(`{}`), Offset: 1})

	rows := r.newest.sorted()
	if len(rows) != 2 || rows[0].Period != [2]int64{86_400_000, 172_800_000} || rows[1].Period != [2]int64{} {
		t.Errorf("the rows are %+v", rows)
	}
}
