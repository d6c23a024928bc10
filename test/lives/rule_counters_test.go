//go:build lives

package lives

import (
	"fmt"
	"maps"

	"github.com/gemello/gemello/test/lives/model"
)

// checkCounters checks that the days and sites of each meter add up to its months, whichever readings the hub has.
func (l *life) checkCounters() {
	lifetime := l.wholeLife()
	totals := func(keys string) map[string]float64 {
		var answer struct {
			Rows []struct {
				DeviceID string
				Used     float64
			}
		}
		l.query("SELECT deviceId, INCREASE(total) AS used FROM devices TIMESTAMP BY $time GROUP BY deviceId, "+keys+" HOLD Duration"+lengthOf(model.Hold), lifetime, &answer)

		sums := map[string]float64{}
		for _, row := range answer.Rows {
			sums[row.DeviceID] += row.Used
		}
		return sums
	}

	if days, months := totals("$tags.site, TumblingWindow(day, 1)"), totals("TumblingWindow(month, 1)"); !maps.Equal(days, months) {
		l.find(finding{Rule: honest, Table: readingsTable, Text: fmt.Sprintf("the counters have %v by day and site, but %v by month", days, months)})
	}
}
