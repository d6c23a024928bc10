package trial

import (
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// Chain says that a source holds the rows of another pipeline. The rows keep their times in whatever
// order they come, and windows close after the last row.
type Chain struct {
	Source string
	Column string       // that holds the ends of the writer's windows; "": any TIMESTAMP BY
	Until  windows.Tick // the writer's watermark; MaxTick: it has written all of its rows
	lag    windows.Tick // of that watermark behind the clock
}

// guide returns the Guide of a trial whose clock is at *clock.
func guide(chains []Chain, clock *windows.Tick) pipelines.Guide {
	return func(_ pipelines.Run, first *sql.Query, _ string) pipelines.Guidance {
		for _, c := range chains {
			if c.Source == first.Source && (c.Column == "" || c.Column == first.TimeColumn) {
				return pipelines.Guidance{Chained: true, Progress: pipelines.WriterProgress{Settled: windows.Unset, Watermark: min(max(*clock, windows.Unset+c.lag)-c.lag, c.Until)}}
			}
		}
		return pipelines.Guidance{}
	}
}
