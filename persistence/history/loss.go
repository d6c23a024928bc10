package history

import (
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

// Loss says that a source has had records, or may have had records, that a snapshot lacks.
type Loss struct {
	// Arrived has the arrival times of the records. It begins at 0 if nothing is known about the oldest record.
	Arrived windows.Span
	// Measured, unless it is zero, has the $time of all their readings.
	Measured windows.Span
	// Imported says that the records were imported, so that their arrival times are their own times.
	Imported bool
	// Device is empty if the records can be those of any device or key.
	Device string
	// Reason says why the records are gone.
	Reason reasons.Code
	// GoneBy is a time from which no query could read the records, or 0 if no such time is known.
	GoneBy int64
	// Times is nil, or says more exactly than Arrived which records the owner has deleted.
	Times *Times
}

// Times has the arrival times of some records, and the $time of their readings.
type Times struct{ Arrived, Measured []windows.Span }

// TimesThrough returns the times of any records that had arrived by a time in Unix milliseconds.
func TimesThrough(ms int64) *Times {
	const clockLead = 5 * windows.Minute // as sql.MaxClockLead

	arrived := windows.BetweenMillis(0, ms)
	return &Times{Arrived: []windows.Span{arrived}, Measured: []windows.Span{arrived.Widen(0, clockLead)}}
}

// EventTimes returns the event times that a query can have given to the lost records. byMeasured says that
// the query's event time is $time. late and early are how many milliseconds an event time can be before and
// after the arrival, and still count.
func (l Loss) EventTimes(byMeasured bool, late, early int64) windows.Span {
	switch {
	case byMeasured && !l.Measured.IsZero():
		return l.Measured
	case l.Imported:
		return l.Arrived
	}
	return l.Arrived.Widen(windows.TickOfMillis(late), windows.TickOfMillis(early)).Common(windows.Since(0))
}
