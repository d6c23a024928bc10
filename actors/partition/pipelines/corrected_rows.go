package pipelines

import (
	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
	"github.com/gemello/gemello/windows/rowid"
)

// A correction is a row of another pipeline that replaces an earlier row, because of GRACE, a restart in the past or a
// repair. A reader cannot take the earlier row out of its state, so it must not add the later row.
//
// Only the record's headers decide. A rule that looked at the watermark would count a row twice while its
// window is open in the reader.
type correction uint8

const (
	noCorrection correction = iota
	revised                 // by GRACE, or by a restart in the past
	repaired                // changed, added or withdrawn by a repair
)

// sourceRow is what the headers of the current record say, if that record is the row of a window.
type sourceRow struct {
	correction correction
	labeled    bool
	label      rowid.Label // without its group
}

// read looks at a record of a topic, and gives the envelope the time of the row's window.
func (s *sourceRow) read(r *partition.Record, e *sql.Envelope) {
	s.correction, s.labeled = noCorrection, false
	if len(r.Headers) == 0 || r.Header(partition.EventSource) != nil { // a device's message can have any header
		return
	}
	header := r.Header(rowid.Header)
	if header == nil || s.label.Parse(header, nil) != nil {
		if !r.Plain && r.Header("rev") != nil && string(r.Header("kind")) == windows.Update.String() { // of an earlier release
			s.correction = revised
		}
		return
	}
	s.labeled, e.WindowEnd = true, s.label.End
	switch {
	case s.label.Repaired || s.label.Withdrawn:
		s.correction = repaired
	case s.label.IsCorrection():
		s.correction = revised
	}
}

// skipsRow reports whether the current record is a correction that must count for the clock alone. A filter skips
// revisions too: its rows have no identity, so its readers would add up all versions.
func (p *pipeline) skipsRow() bool { return p.core.row.correction >= revised }

// skipRow marks a correction, or reports it if the pipeline has no repairs. WHERE says nothing about
// a correction, because the earlier row may have passed.
func (p *pipeline) skipRow(r *partition.Record) {
	if p.core.suppressed {
		return
	}
	switch row := &p.core.row; {
	case !row.labeled: // another producer with transactions can have such headers too
		p.noteRecord(remark.Event{Kind: remark.PresumedRevision, Text: "the record was skipped"})
	case p.def.Repair == 0:
		p.noteRecord(remark.Event{Kind: remark.SkippedCorrection, Text: "the record was skipped", Value: windows.DatetimeOf(row.label.End)})
	}
	if p.def.Repair == 0 {
		return
	}
	// The row may be older than the setting repair. Its writer has accepted the correction, and the chain's
	// totals must agree with each other.
	from, to := p.correctedTimes(r)
	p.markRecord(r, marks.Mark{Device: p.deviceOf(), Events: windows.Between(from, to)})
}

// correctedTimes returns the range that has the event times of the current row and of its earlier versions.
func (p *pipeline) correctedTimes(r *partition.Record) (from, to windows.Tick) {
	row := &p.core.row
	event, timed := p.arrival(r), false
	if p.query.Timestamp != nil {
		if t, ok := p.query.EventTime(p.env); ok {
			event, timed = t, true
		}
		p.env.Errors = p.env.Errors[:0]
	}
	switch {
	case !row.labeled, timed && p.chained():
		return event, event
	case timed: // the time may be an aggregate, such as MAX(time)
		return min(event, row.label.Start), max(event, row.label.End)
	}
	return row.label.Start, row.label.End + 1 // by arrival, a row counts just after its window
}
