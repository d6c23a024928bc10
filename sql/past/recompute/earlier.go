package recompute

import (
	"bytes"
	"cmp"
	"math"
	"slices"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/history/table"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
	"github.com/gemello/gemello/windows/rowid"
	"github.com/gemello/gemello/windows/rowid/newest"
)

// An earlier row is a written row that no row of the current query replaces, although both may count the same
// readings: it has another window or grouping, is loose, or has no label. The successors of an earlier row are
// the current windows that overlap its window. No successor is added while the earlier row is in the table.
//
// A requested piece withdraws the earlier rows of its windows, but only together with adding all of their
// successors. So the piece grows until its edges are edges of both the old and the new windows. Some windows never
// meet, such as the days of two time zones. The piece then leaves an overlap at its edge, which the next piece
// removes. At the edge of the request, the overlap is reported.

// maxGrowth is how often a piece grows in search of common edges.
const maxGrowth = 4

// isEarlier reports whether the current query cannot have written a row of the pipeline.
func (t *topic) isEarlier(label *rowid.Label) bool {
	return !t.hasIdentity(label) || label.Shape != t.outputs[label.Branch].common.Shape || t.hasMoved(label)
}

// hasIdentity reports whether a label, which may be nil, identifies one row of a current branch.
func (t *topic) hasIdentity(label *rowid.Label) bool {
	return label != nil && !label.Loose && int(label.Branch) < len(t.outputs)
}

// hasWindowOf reports whether the window of a row is one of the output's windows.
func (out *output) hasWindowOf(label *rowid.Label) bool {
	return out.grid.EndFrom(label.End) == label.End && out.grid.Start(label.End) == label.Start
}

// successors returns the ends of the output's windows that take the place of a row's window. A hopping window
// stands for the time of its last hop.
func (out *output) successors(label *rowid.Label) windows.Span {
	if out.hasWindowOf(label) {
		return windows.Instant(label.End)
	}
	if end, moved := out.movedEnd(label); moved {
		return windows.Instant(end)
	}

	last := out.grid.EndFrom(label.End)
	window := windows.Span{After: label.Start, Until: label.End}
	return windows.Between(min(out.grid.EndFrom(window.First()), last), last)
}

// succeeds reports whether some ends include a successor of a row.
func (t *topic) succeeds(label *rowid.Label, ends windows.Span) bool {
	return slices.ContainsFunc(t.outputs, func(out *output) bool {
		common := out.successors(label).Common(ends)
		return out.grid.EndFrom(common.First()) <= common.Last()
	})
}

// eachEarlier visits the earlier rows of all devices that have a successor with one of some ends, even if they are
// withdrawn, and the records without a label that can be such rows.
func (r *repair) eachEarlier(t *topic, ends windows.Span, visit func(*history.Row, *rowid.Label) error) error {
	read := ends
	lastEnds := map[uint32]windows.Tick{} // of the branches that have shown no row from their last end on
	for _, out := range t.outputs {
		read.After = min(read.After, out.endBefore(ends.First()))
		lastEnds[out.common.Branch] = out.endBefore(ends.End())
	}
	unlabeled := history.Filter{From: (read.First() - r.definition.Early).Millis(), To: math.MaxInt64}

	// A longer window ends after the range. The next row of each branch tells whether there is such a window.
	for _, beyond := range []windows.Tick{0, 25 * windows.Hour, 32 * windows.Day, 367 * windows.Day} {
		if beyond > 0 {
			read = windows.Span{After: read.Until, Until: ends.Until + beyond}
			unlabeled = history.Filter{}
		}

		if len(t.outputs) == 1 && !t.outputs[0].hasRevisedZone() { // a summary usually saves reading the rows of all devices
			all, err := table.Summarize(r.ctx, r.o.Past.Reader, t.name, unlabeled, wholeMillis(read))
			if err != nil {
				return err
			}

			onlyCurrent := all.Unlabeled == 0 && all.Origin == newest.OriginOf(&t.outputs[0].common)
			switch {
			case all.Records() == 0:
				continue
			case !onlyCurrent: // the rows must be read
			case beyond == 0 && r.withdraws(): // the rows prove nothing about longer windows: see cutShort
				continue
			case beyond == 0 && all.HasWindows(wholeMillis(windows.Between(lastEnds[0], read.Last()))): // the last window has current rows
				return nil
			case all.LastEnd > ends.Last().Millis() && all.LastEnd <= read.Last().Millis(): // the next rows are current
				return nil
			}
		}

		err := r.eachWritten(t, unlabeled, read, func(record *history.Row, label *rowid.Label) error {
			if label == nil {
				return visit(record, nil)
			}
			if label.Writer != t.outputs[0].common.Writer {
				return nil
			}

			// A repair that was cut short has written only some successors.
			cutShort := r.withdraws() && label.Repaired && label.End <= ends.Last()
			if label.End >= lastEnds[label.Branch] && !cutShort {
				delete(lastEnds, label.Branch)
			}

			if t.isEarlier(label) && t.succeeds(label, ends) {
				return visit(record, label)
			}
			return nil
		})
		if err != nil || len(lastEnds) == 0 {
			return err
		}
	}
	return nil
}

// withdraws reports whether the piece withdraws earlier rows.
func (r *repair) withdraws() bool { return r.piece.Requested && r.piece.Devices == nil }

// grow is step 1. Withdrawn rows count too, so that a piece grows in the same way when it is repeated after a crash.
func (r *repair) grow() error {
	if !r.withdraws() {
		return nil
	}

	ends := r.ends
	for round := range maxGrowth {
		grown, err := r.withSuccessors(ends)
		if err != nil || grown == ends {
			r.ends = ends
			r.owned = ends
			return err
		}

		ends = grown
		if round == 0 { // if the edges never meet, the piece still needs the successors of its own rows
			r.ends = grown
		}
	}
	return nil
}

// withSuccessors adds to some ends all closed successors of the earlier rows that they touch.
func (r *repair) withSuccessors(ends windows.Span) (windows.Span, error) {
	grown := ends
	for _, t := range r.topics {
		t.surveyed = true
		err := r.eachEarlier(t, ends, func(_ *history.Row, label *rowid.Label) error {
			t.surveyed = false
			if label != nil && !label.Loose {
				for _, out := range t.outputs {
					grown = grown.Join(out.successors(label))
				}
			}
			return nil
		})
		if err != nil {
			return ends, err
		}
		if !t.surveyed {
			r.devices = map[string]bool{}
		}
	}

	grown.Until = min(grown.Until, max(r.piece.Closed, r.piece.Ends.Last()))
	return grown, nil
}

// survey makes obstacles of the earlier rows that stay. It reads the rows of all devices, so an automatic
// repair puts it off until a row is to be added.
func (r *repair) survey(t *topic) error {
	if t.surveyed {
		return nil
	}
	t.surveyed = true

	return r.eachEarlier(t, r.ends, func(record *history.Row, label *rowid.Label) error {
		o := obstacle{cause: causeOf(earlierRow, reasons.OtherShape)}
		switch {
		case label == nil:
			r.noteUnlabeled(t, record)
			return nil
		case label.Withdrawn:
			return nil
		case label.Loose:
			o.reason.Code = reasons.LooseRows
		case r.withdraws():
			found := r.obstacleTo(t, new(writtenRow(record, label)))
			leavesOverlap := !t.succeeds(label, r.owned) && !r.spares(t, label) // a careful request withdraws nothing
			if found == nil || leavesOverlap {                                  // step 4 withdraws the row, or the next piece does
				return nil
			}
			if found.kind == earlierRow { // such obstacles must not spread from row to row
				return nil
			}
			o.reason = found.reason
			o.device = r.deviceOfEarlier(t, label)
		}

		for _, out := range t.outputs {
			o.ends = out.successors(label)
			out.add(o, r.ends)
		}
		return nil
	})
}

// noteUnlabeled makes an obstacle of a record without a label. Its window can have had any length and grouping,
// and has ended before the record arrived.
func (r *repair) noteUnlabeled(t *topic, record *history.Row) {
	for _, out := range t.outputs {
		last := tickOf(record.Time)
		if end, ok := timeIn(record.Body, out.query.Column("System.Timestamp()", "System.WindowEnd()")); ok {
			last = out.grid.EndFrom(end)
		} else if r.isStray(record) {
			continue
		}
		out.add(obstacle{cause: causeOf(earlierRow, reasons.UnlabeledRows), ends: windows.Between(r.ends.First(), last)}, r.ends)
	}
}

// noteOtherWriter makes an obstacle of a row that the pipeline has probably written under a former name.
func (r *repair) noteOtherWriter(out *output, label *rowid.Label) {
	deleted := r.o.Writers != nil && !r.o.Writers[label.Writer]
	if deleted && label.Shape == out.common.Shape && !label.Withdrawn {
		out.add(obstacle{cause: causeOf(earlierRow, reasons.DeletedWriter), ends: windows.Instant(label.End), device: r.deviceOf(out, label)}, r.ends)
	}
}

// isStray reports whether a record without a label is certainly not the row of one of the pipeline's windows.
// Rows are JSON objects, and a run with a stamp labels them.
func (r *repair) isStray(record *history.Row) bool {
	labelsAll := r.o.Stamp > 0
	duringRun := record.Time > int64(r.o.Stamp/1000)
	isObject := bytes.HasPrefix(record.Body, []byte("{"))
	return !isObject || (labelsAll && duringRun)
}

// placeOfDevice returns the index of the only value in a group that is known as a device, or -1.
func (r *repair) placeOfDevice(t *topic, group []windows.Value) int {
	isDevice := func(v windows.Value) bool {
		isName := v.Kind() == windows.String && v.Str() != ""
		return isName && (r.devices[v.Str()] || t.outputs[0].obstacles.byDevice[v.Str()] != nil)
	}

	place := slices.IndexFunc(group, isDevice)
	if slices.ContainsFunc(group[place+1:], isDevice) {
		return -1
	}
	return place
}

// deviceOfEarlier returns the device in the group of an earlier row, or "".
func (r *repair) deviceOfEarlier(t *topic, label *rowid.Label) string {
	group := r.groupOf(label)
	place, isKnown := t.devicePlaces[originOf(label)]
	if !isKnown {
		place = r.placeOfDevice(t, group)
	}

	if place < 0 || place >= len(group) || group[place].Kind() != windows.String {
		return ""
	}
	return group[place].Str()
}

// deviceOfSuccessors returns the device of the output's rows that replace an earlier row, or "".
func (r *repair) deviceOfSuccessors(out *output, label *rowid.Label) string {
	if out.deviceKey < 0 {
		return ""
	}
	return r.deviceOfEarlier(out.topic, label)
}

// mayForce reports whether the owner's consent withdraws an incomplete earlier row, although a sink may have a complete
// version that has counted lost late readings. The same consent withdraws such a version from the table.
//
// The withdrawal is complete, or the sink would count the readings twice. It would therefore hide an incomplete
// successor with the same identity, so the row must have another window than its successors.
func (t *topic) mayForce(label *rowid.Label) bool {
	return label.Incomplete && !slices.ContainsFunc(t.outputs, func(out *output) bool { return out.hasWindowOf(label) })
}

// obstacleTo returns what keeps a successor of an earlier row from being added, or nil.
func (r *repair) obstacleTo(t *topic, earlier *row) *obstacle {
	mayForce := t.mayForce(&earlier.label)
	isForced := mayForce && r.piece.Force

	forbids := func(o *obstacle) bool {
		switch o.kind {
		case missingInput: // the successors would count less than the earlier row
			return true
		case incompleteSource: // likewise, unless the earlier row is incomplete too
			return !isForced
		case lostRows: // a sink may still have a complete version of the earlier row
			return earlier.label.Incomplete && !isForced
		case laterLoss: // the successors would lack a reading that the earlier row may have counted
			return o.mayBeCountedIn(earlier)
		case earlierRow: // counts only if nothing else does
		}
		return false
	}

	var indirect *obstacle
	for _, out := range t.outputs {
		ends := out.successors(&earlier.label)
		if ends.Last() > r.ends.Last() && !r.spares(t, &earlier.label) { // waiting would not help a careful request
			return &obstacle{cause: causeOf(missingInput, reasons.OpenSuccessor)}
		}

		if code := r.refusal(out, &earlier.label); code != "" { // the successors would cover only a part of the row
			return &obstacle{cause: causeOf(missingInput, code)}
		}

		device := r.deviceOfSuccessors(out, &earlier.label)
		if o := out.obstacles.find(device, ends, forbids); o != nil {
			found := *o
			if mayForce && (o.kind == lostRows || o.kind == incompleteSource) { // so the warning advises --force
				found.reason.Late = reasons.LateCounted
			}
			return &found
		}
		indirect = cmp.Or(indirect, out.obstacles.find(device, ends, func(o *obstacle) bool { return o.kind == earlierRow }))
	}

	if isLasting := indirect != nil && indirect.reason.Code != reasons.WithdrawsRow; r.spares(t, &earlier.label) && !isLasting {
		return &obstacle{cause: causeOf(missingInput, reasons.WithdrawsRow)}
	}
	return indirect
}

// withdrawEarlier is step 4.
func (r *repair) withdrawEarlier() error {
	for _, t := range r.topics {
		if !r.withdraws() || t.surveyed { // step 1 has found no earlier rows
			continue
		}
		if err := r.study(t); err != nil {
			return err
		}
		if err := r.survey(t); err != nil {
			return err
		}

		joined := doubts.Builder{Grid: t}
		err := r.eachEarlier(t, r.ends, func(record *history.Row, label *rowid.Label) error {
			if label == nil || label.Loose {
				return nil
			}

			// A crash can have come between a withdrawal and its successors. A row that is kept still blocks them.
			r.noteJoined(t, label, &joined)
			if label.Withdrawn || r.leavesAlone(t, label) {
				return nil
			}

			return r.withdrawOrKeep(t, new(writtenRow(record, label)))
		})
		if err != nil {
			return err
		}
		t.joined = joined.Set().Index()
	}
	return nil
}

// withdrawOrKeep decides about one earlier row.
func (r *repair) withdrawOrKeep(t *topic, earlier *row) error {
	label := &earlier.label
	device := ""
	if r.Plan.PerDevice {
		device = r.deviceOfEarlier(t, label)
	}

	isCounted := !slices.ContainsFunc(t.outputs, func(out *output) bool { return !r.isCounted(out.successors(label).Last()) })
	if isCounted && r.piece.DryRun {
		return nil
	}

	found := r.obstacleTo(t, earlier)
	if !t.succeeds(label, r.owned) {
		leftToNextPiece := r.piece.More && label.End >= r.owned.First()
		if leftToNextPiece || isCounted {
			return nil
		}
		if !r.spares(t, label) {
			found = &obstacle{cause: causeOf(earlierRow, reasons.OverlapAtEdge)}
		}
	}

	if found != nil {
		r.keepEarlier(t, found, device, earlier, isCounted)
		return nil
	}

	r.addToTotals(t, earlier, nil)
	t.written.Add(device, windows.Instant(label.End), doubts.Doubt{})
	return r.withdraw(t, earlier, false)
}
