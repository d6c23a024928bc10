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

func TestAChartWarnsOfADayOnItsEdge(t *testing.T) {
	day := newest.Record{Labeled: true, Label: rowid.Label{Start: windows.Day, End: 2 * windows.Day}}
	for column, want := range map[string]int{"": 1, "start": 0} {
		q := Query{Value: "n", Points: 10, Time: column, To: day.Label.End.Time()}
		result, err := Reduce(q, "t", func(_ func() float64, visit func(*Record) error) error {
			return visit(&Record{Value: []byte(`{"n":1,"start":"1970-01-02T00:00:00Z"}`), Version: day})
		})
		if len(result.Warnings) != want || err != nil {
			t.Errorf("the time column %q gives %v, %v", column, result.Warnings, err)
		}
	}
}
