package pipelines

import (
	"strconv"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/windows"
)

// The input time of a row is when the row would have been written if the pipeline had read its
// input live. An action sink uses it to recognize a backfill. It affects only a header of some
// rows and never the state, so it needs no journal entry.

// noteRecordInput notes the input time of a row that a query without windows makes of a record.
func (p *pipeline) noteRecordInput(r *partition.Record) {
	p.core.effects.NoteInput(p.inputTime(min(p.arrival(r), p.env.Timestamp+p.tolerance())), p.core.causeOf(r))
}

// maxCause is the longest cause that is passed on. It has room for a topic, a partition and an offset.
const maxCause = 300

// causeOf returns the request ID of the twin change that a record reports or was computed from, or
// nil. An action sink uses it to recognize a loop.
func (c *Core) causeOf(r *partition.Record) (cause []byte) {
	if c.readsMessages() {
		return nil
	}
	switch string(r.Header(partition.EventSource)) {
	case "": // not a message, whose sender could set the header
		cause = r.Header(device.HeaderCause)
	case "twinChangeEvents":
		cause = r.Header(partition.EventCorrelation)
	}
	if len(cause) > maxCause {
		return nil
	}
	return cause
}

// noteWindowInput notes the input time of a window's row.
func (p *pipeline) noteWindowInput(res *windows.Result) {
	at := res.End + p.tolerance()
	if arrival := p.timeline.Arrival(); !p.core.o.Merges && arrival != windows.Unset {
		at = min(at, arrival)
	} else if p.duty != nil && res.End < p.duty.History { // the shuffle topic does not say when the input arrived
		at = res.End
	}
	p.core.effects.NoteInput(p.inputTime(at), nil)
}

// tolerance is the longest time that live input can take to produce a row, counted from the row's
// timestamp.
func (p *pipeline) tolerance() windows.Tick {
	return p.def.Late + p.def.OutOfOrder + max(p.def.Grace, p.query.Grace)
}

// inputAgeOf returns how old the input was from which another query computed a record, or 0 if the
// record does not say.
func inputAgeOf(r *partition.Record) windows.Tick {
	text := r.Header(device.HeaderInputTime)
	if text == nil {
		return 0
	}
	ms, err := strconv.ParseInt(partition.Text(text), 10, 64)
	if err != nil || ms > int64(r.Arrival/windows.Millisecond) {
		return 0
	}
	return r.Arrival - windows.Tick(max(ms, 0))*windows.Millisecond
}
