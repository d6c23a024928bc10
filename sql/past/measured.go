package past

import (
	"math"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// With Options.Measured, $time takes the place of the arrival time: it selects the events of the range, is
// their timestamp unless there is TIMESTAMP BY, and orders the copies for DEDUPLICATE BY. A late upload
// therefore gives the rows that punctual delivery would have given.
//
// The history is ordered by arrival, and a reading can arrive at any later time. So the query opens all
// records from the start of the range on, the reader skips the files that it can, and the workers select
// the events.

// arrivalLead is how much earlier than its time of measurement a reading can arrive. The minute is for a
// difference between the clock of the node that has checked the time and the clock of the log.
const arrivalLead = sql.MaxClockLead + windows.Minute

// MeasuredFilter returns a filter for the records that can have readings measured in [from, to). Its
// columns are those that the time of measurement depends on.
func MeasuredFilter(from, to int64) history.Filter {
	return history.Filter{
		From: max(from-arrivalLead.Millis(), 0), To: math.MaxInt64, Measured: windows.SpanOfMillis(from, to),
		Columns: history.Time | history.Properties | history.Readings,
	}
}

// timeMember is the member of a topic's payload that goes before the time of its record.
const timeMember = "$time"

// compileTopicClock returns a plan whose event time is the $time of a topic's event. There, the column can be
// a member of the payload, so the scanner has to read it.
func compileTopicClock() (*sql.Query, error) {
	plans, err := sql.Compile("SELECT 1 AS one FROM source TIMESTAMP BY $time", sql.Options{Finite: true, SinglePartition: true})
	if err != nil {
		return nil, err
	}
	return plans[0], nil
}

// measuredAt returns the time of measurement of the event that was scanned last.
func (w *worker) measuredAt() windows.Tick {
	if s := w.source; s.clock != nil {
		if t, ok := w.run.topicClock.EventTime(s.clock); ok && sql.PlausibleTime(t, w.envelope.Enqueued) {
			return t
		}
	}
	return w.envelope.Time()
}

// wants reports whether the query reads the events of the current source that were measured at a time.
func (w *worker) wants(t windows.Tick) bool { return w.part.measured.Has(t) }
