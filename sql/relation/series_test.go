package relation

import (
	"errors"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/civil"
	"github.com/gemello/gemello/windows"
)

func TestTheValuesOfASeries(t *testing.T) {
	const most = 5
	errEnough := errors.New("enough")
	by := func(step int64) sql.Series { return sql.Series{Stop: 1, Step: windows.BigintOf(step)} }
	monthly := sql.Series{Stop: 1, Every: civil.Interval{Months: 1}}
	for _, c := range []struct {
		plan         sql.Series
		bounds, want string
		rejected     int
		err          error
	}{
		{plan: by(2), bounds: "1,5", want: "1 3 5"},
		{plan: by(-2), bounds: "5,2", want: "5 3"},
		{plan: by(1), bounds: "5,1"},
		{plan: by(1), bounds: "1,null"},
		{plan: by(1), bounds: "1,1000", want: "1 2 3 4 5", err: errEnough},
		{plan: by(2), bounds: "9223372036854775806,9223372036854775807", want: "9223372036854775806"},
		{plan: sql.Series{Stop: 1, Step: windows.FloatOf(0.1)}, bounds: "0,0.3", want: "0 0.1 0.2 0.3"},
		{plan: monthly, bounds: `"2024-01-31T00:00:00Z","2024-03-30T00:00:00Z"`, want: `"2024-01-31" "2024-02-29" "2024-03-29"`},
		{plan: monthly, bounds: "1,2", rejected: 1},
		{plan: by(1), bounds: `"a","b"`, rejected: 1},
	} {
		r, host := newRecorder(0)
		host.Emit = func(row []windows.Value) error {
			if len(r.rows) == most {
				return errEnough
			}
			r.rows = append(r.rows, strings.Replace(textOf(row[2]), "T00:00:00.0000000Z", "", 1))
			return nil
		}
		err := feed(t, c.bounds, func(row []windows.Value) error { return Series(&c.plan, row, host) })
		if r.text() != c.want || r.rejected != c.rejected || !errors.Is(err, c.err) {
			t.Errorf("%s: got %s, %d rejected rows and %v; want %s", c.bounds, r.text(), r.rejected, err, c.want)
		}
	}
}
