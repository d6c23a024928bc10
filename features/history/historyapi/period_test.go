package historyapi

import (
	"reflect"
	"testing"

	"github.com/gemello/gemello/sql/past"
)

func TestAResultNamesItsColumnOfPeriods(t *testing.T) {
	const count = ", COUNT(*) AS n FROM devices GROUP BY "
	for _, c := range []struct {
		name, query string
		want        *Period
	}{
		{
			name: "ends of months", query: "SELECT System.Timestamp() AS t" + count + "TumblingWindow(month, 1)",
			want: &Period{Column: "t", IsEnd: true, Months: 1},
		},
		{
			name: "ends of hours", query: "SELECT System.Timestamp() AS t" + count + "TumblingWindow(hour, 2)",
			want: &Period{Column: "t", IsEnd: true, Millis: 7_200_000},
		},
		{
			name: "starts of years", query: "SELECT DATE_TRUNC('year', $time) AS t" + count + "DATE_TRUNC('year', $time)",
			want: &Period{Column: "t", Months: 12},
		},
		{name: "overlapping windows", query: "SELECT System.Timestamp() AS t" + count + "HoppingWindow(hour, 2, 1)"},
		{name: "times of readings", query: "SELECT $time AS t FROM devices"},
	} {
		q, err := past.Compile(c.query, past.CompileOptions{})
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		if got := periodOf(q, q.Columns); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %+v, want %+v", c.name, got, c.want)
		}
	}
}
