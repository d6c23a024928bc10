package recompute

import (
	"cmp"
	"math"
	"slices"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

// noteDoubt makes obstacles of input that could not be processed.
func (r *repair) noteDoubt(d past.Doubt) {
	why := causeOf(missingInput, d.Reason)
	if d.Lasting {
		why.kind = incompleteSource
	}

	for _, out := range r.outputs {
		ends := out.query.Affected(d.Times)
		if d.Leaf == nil { // the row can be that of the last step
			ends = ends.Join(d.Times)
		} else if !slices.Contains(out.leaves, d.Leaf) {
			continue
		}
		out.add(obstacle{cause: why, ends: ends, device: d.Device}, r.ends)
	}
}

// noteMissing makes obstacles of the rows that the sources of an output are known to lack.
func (r *repair) noteMissing(out *output) {
	for _, leaf := range out.leaves {
		why := cause{kind: missingInput, reason: reasons.Reason{Code: reasons.NeedsRefill, Subject: leaf.Source}}

		for _, e := range r.o.Missing[leaf.Source] {
			if e.Device == "" || r.wants(e.Device) {
				out.add(obstacle{cause: why, ends: out.query.Affected(e.Ends), device: e.Device}, r.ends)
			}
		}
	}
}

// noteLoss makes obstacles of records that a source has lost.
func (r *repair) noteLoss(source string, loss history.Loss) {
	if loss.Device != "" && !r.wants(loss.Device) {
		return
	}
	loss.Arrived = loss.Arrived.WithToMillis(min(loss.Arrived.ToMillis(), windows.MaxTick.Millis()))

	for _, out := range r.outputs {
		senders, limited := sql.Senders(out.query.Parts())
		ofOneSender := source == history.Devices && loss.Device != ""
		ignoresSender := limited && !slices.Contains(senders, loss.Device)
		if ofOneSender && ignoresSender {
			continue
		}

		for _, leaf := range out.leaves {
			if leaf.Source == source {
				r.noteLossOfLeaf(out, leaf, loss)
			}
		}
	}
}

// noteLossOfLeaf makes obstacles of lost records that a leaf of an output would have read.
func (r *repair) noteLossOfLeaf(out *output, leaf *sql.Query, loss history.Loss) {
	d := &r.definition

	// The writer of the topic knows which rows it has not put back.
	_, hasSet := r.o.Missing[leaf.Source]
	if isListed := hasSet && !slices.Contains(r.o.Unlisted, leaf.Source); isListed && loss.Reason == reasons.LostWithTopic {
		return
	}

	if loss.Reason == reasons.LostToDeletion {
		r.noteErasure(out, leaf, loss)
		return
	}

	reason := reasons.Reason{Code: loss.Reason}
	obstacleOf := func(kind obstacleKind, late, early windows.Tick) obstacle {
		events := loss.EventTimes(leaf.TimedByMeasurement(), late.Millis(), early.Millis())
		ends := out.query.Affected(windows.SpanFrom(tickOf(events.FromMillis()), tickOf(events.ToMillis())))
		return obstacle{cause: cause{kind: kind, reason: reason}, ends: ends, device: loss.Device}
	}

	// If windows go by the arrival, no record is late or early.
	if leaf.Timestamp == nil {
		out.add(obstacleOf(missingInput, 0, 0), r.ends)
		return
	}

	// An exact backup has the rows together with their input, so the other windows agree with the remaining records.
	if loss.Reason == reasons.LostToRestore {
		out.add(obstacleOf(missingInput, d.Late, 0), r.ends)
		return
	}

	// The windows that were open when the records arrived lack input.
	punctual := obstacleOf(missingInput, d.Late, d.Early)
	tookRows := loss.GoneBy != 0 && loss.Device == "" && d.Repair > 0
	if tookRows {
		punctual.reason.Late = reasons.LateLacking
	}
	out.add(punctual, r.ends)

	// A restore or a setback has also taken the rows that repairs had made of late readings among the records.
	repairable := out.query.Affected(windows.Instant(tickOf(loss.Arrived.FromMillis())).Widen(d.Repair, 0))
	if tookRows && repairable.Overlaps(r.ends) {
		r.gapsAfter = append(r.gapsAfter, punctual)
		out.add(obstacle{cause: cause{kind: lostRows, reason: punctual.reason}, ends: repairable}, r.ends)
	}

	if r.piece.Force {
		return
	}

	// Any earlier row may have counted a late reading. The reader of a chain even does so live, because it waits
	// for its writer, however long that takes.
	later := obstacleOf(laterLoss, windows.MaxSpan, 0)
	later.reason.Late = reasons.LateCounted
	later.countedLive = !leaf.FromDevices || d.OnLate == "accept"
	later.readable = windows.SpanOfMillis(loss.Arrived.FromMillis(), cmp.Or(loss.GoneBy, math.MaxInt64))
	out.add(later, r.ends)
}

// noteErasure keeps the rows that may have counted readings which the owner has deleted. Any other row of their
// windows is complete without those readings.
func (r *repair) noteErasure(out *output, leaf *sql.Query, loss history.Loss) {
	if r.piece.Force {
		return
	}

	keep := func(events []windows.Span, late, early windows.Tick, countedLive bool) {
		why := cause{kind: laterLoss, reason: reasons.Reason{Code: reasons.LostToDeletion}, countedLive: countedLive}
		readable := windows.SpanOfMillis(0, cmp.Or(loss.GoneBy, math.MaxInt64))

		for _, s := range events {
			ends := out.query.Affected(s.Widen(late, early).Common(windows.Since(0)))
			out.add(obstacle{cause: why, ends: ends, device: loss.Device, readable: readable}, r.ends)
		}
	}

	d := &r.definition
	times := cmp.Or(loss.Times, history.TimesThrough(loss.Arrived.ToMillis()))

	switch {
	case leaf.Timestamp == nil:
		keep(times.Arrived, 0, 0, true)
	case !leaf.TimedByMeasurement(): // only the query knows the event times, and a late reading can have had any
		keep(times.Arrived, d.Late, d.Early, true)
		keep(times.Arrived, windows.MaxSpan, 0, d.OnLate == "accept")
	case d.Repair == 0: // such a pipeline may have moved a late reading to its arrival
		keep(times.Arrived, d.Late, 0, true)
		keep(times.Measured, 0, 0, true)
	default:
		keep(times.Measured, 0, 0, true)
	}
}

// tickOf converts Unix milliseconds, which may lie beyond the range of datetimes.
func tickOf(ms int64) windows.Tick {
	return windows.TickOfMillis(min(max(ms, windows.MinTick.Millis()), windows.MaxTick.Millis()))
}
