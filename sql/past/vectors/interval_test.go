package vectors

import (
	"math"
	"testing"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

func TestAnIntervalHasTheValuesOfItsRange(t *testing.T) {
	var values []windows.Value
	for _, n := range []int64{math.MinInt64, math.MinInt64 + 1, -1<<53 - 1, -4, -3, 0, 3, 4, 1 << 53, 1<<53 + 1, 1<<53 + 2, math.MaxInt64 - 1, math.MaxInt64} {
		values = append(values, windows.BigintOf(n), windows.FloatOf(float64(n)))
	}
	for _, f := range []float64{-1e19, -3.5, math.Copysign(0, -1), 5e-324, 3.5, 1e19, math.MaxFloat64} {
		values = append(values, windows.FloatOf(f))
	}
	for _, limit := range values {
		for name, r := range map[string]sql.Range{"<": {High: limit, HighOpen: true}, "<=": {High: limit}, "=": {Low: limit, High: limit}, ">=": {Low: limit}, ">": {Low: limit, LowOpen: true}} {
			in := intervalOf(r)
			for _, v := range values {
				order, _ := windows.Compare(&v, &limit)
				want := map[string]bool{"<": order < 0, "<=": order <= 0, "=": order == 0, ">=": order >= 0, ">": order > 0}[name]
				got := in.low <= v.Float() && v.Float() <= in.high
				if v.Kind() == windows.Bigint {
					got = in.lowInt <= v.Bigint() && v.Bigint() <= in.highInt
				}
				if got != want {
					t.Errorf("%v %x %s %v %x is %v in %+v", v.Kind(), v.Bigint(), name, limit.Kind(), limit.Bigint(), got, in)
				}
			}
		}
	}
}
