package recompute

import (
	"bytes"
	"cmp"
	"math"
	"slices"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/history/table"
	"github.com/gemello/gemello/windows"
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

// The reasons why earlier rows keep rows from being repaired.
const (
	withoutLabel = "the topic has rows of that time without an identity, such as those of an earlier release or another producer, and new rows would double them; write to a new topic, and repair the range"
	looseRows    = "an earlier query has written several rows for each group and window, and new rows would double them"
	otherShape   = "an earlier query has written them with another window or grouping; 'gemello pipeline repair' replaces such rows"
	formerName   = "a deleted pipeline has written those rows, and new rows would double them; use the name of that pipeline, or write to a new topic"
	stillOpen    = "a window that would replace them is still open"
	overlapping  = "they have the windows of an earlier query, and overlap the new rows at the edge of the range; repair a longer range"
)

// maxGrowth is how often a piece grows in search of common edges.
const maxGrowth = 4

// isEarlier reports whether the current query cannot have written a row of the pipeline.
func (t *topic) isEarlier(label *rowid.Label) bool {
	return label == nil || label.Loose || int(label.Branch) >= len(t.outputs) || label.Shape != t.outputs[label.Branch].common.Shape
}

// successors returns the ends of the output's windows that take the place of a row's window. A hopping window
// stands for the time of its last hop.
func (out *output) successors(label *rowid.Label) windows.Span {
	last := out.grid.EndFrom(label.End)
	if last == label.End && out.grid.Start(last) == label.Start {
		return windows.Instant(last)
	}
	return windows.Between(min(out.grid.EndFrom(label.Start+1), last), last)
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
		read.After = min(read.After, out.grid.PreviousEnd(out.grid.EndFrom(ends.First())))
		lastEnds[out.common.Branch] = out.grid.PreviousEnd(out.grid.EndFrom(ends.End()))
	}
	unlabeled := history.Filter{From: (read.First() - r.definition.Early).Millis(), To: math.MaxInt64}
	// A longer window ends after the range. The next row of each branch tells whether there is such a window.
	for _, beyond := range []windows.Tick{0, 25 * windows.Hour, 32 * windows.Day, 367 * windows.Day} {
		if beyond > 0 {
			read = windows.Span{After: read.Until, Until: ends.Until + beyond}
			unlabeled = history.Filter{}
		}
		if len(t.outputs) == 1 { // a summary usually saves reading the rows of all devices
			all, err := table.Summarize(r.ctx, r.o.Past.Reader, t.name, unlabeled, periodOf(read))
			onlyCurrent := all.Unlabeled == 0 && all.Origin == newest.OriginOf(&t.outputs[0].common)
			switch {
			case err != nil:
				return err
			case all.Records() == 0, onlyCurrent && beyond == 0 && r.withdraws(): // see cutShort
				continue
			case onlyCurrent && beyond == 0 && all.HasWindows(periodOf(windows.Between(lastEnds[0], read.Last()))):
				return nil
			case onlyCurrent && all.LastEnd > ends.Last().Millis() && all.LastEnd <= read.Last().Millis():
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
			r.ends, r.owned = ends, ends
			return err
		}
		if ends = grown; round == 0 {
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
	grown.Until = min(grown.Until, max(r.piece.Closed, r.piece.LastEnd))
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
		o := obstacle{cause: cause{kind: earlierRow, reason: otherShape}}
		switch {
		case label == nil:
			r.noteUnlabeled(t, record)
			return nil
		case label.Withdrawn:
			return nil
		case label.Loose:
			o.reason = looseRows
		case r.withdraws():
			found := r.obstacleTo(t, new(writtenRow(record, label)))
			if found == nil || found.kind == earlierRow || !t.succeeds(label, r.owned) {
				return nil
			}
			o.reason, o.device = found.reason, r.deviceOfEarlier(t, label)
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
		out.add(obstacle{cause: cause{kind: earlierRow, reason: withoutLabel}, ends: windows.Between(r.ends.First(), last)}, r.ends)
	}
}

// noteOtherWriter makes an obstacle of a row that the pipeline has probably written under a former name.
func (r *repair) noteOtherWriter(out *output, label *rowid.Label) {
	deleted := r.o.Writers != nil && !r.o.Writers[label.Writer]
	if deleted && label.Shape == out.common.Shape && !label.Withdrawn {
		out.add(obstacle{cause: cause{kind: earlierRow, reason: formerName}, ends: windows.Instant(label.End), device: r.deviceOf(out, label)}, r.ends)
	}
}

// isStray reports whether a record without a label is certainly not the row of one of the pipeline's windows.
// Rows are JSON objects, and every node that can run Rules6 labels them.
func (r *repair) isStray(record *history.Row) bool {
	labelsAll := r.o.Stamp > 0 && r.definition.Rules.OrNewest() >= windows.Rules6
	return !bytes.HasPrefix(record.Body, []byte("{")) || (labelsAll && record.Time > int64(r.o.Stamp/1000))
}

// deviceOfEarlier returns the only value in the group of an earlier row that is known as a device, or "".
func (r *repair) deviceOfEarlier(t *topic, label *rowid.Label) (device string) {
	for _, v := range r.groupOf(label) {
		if v.Kind() != windows.String || v.Str() == "" {
			continue
		}
		if r.devices[v.Str()] || t.outputs[0].obstacles.byDevice[v.Str()] != nil {
			if device != "" {
				return ""
			}
			device = v.Str()
		}
	}
	return device
}

// obstacleTo returns what keeps a successor of an earlier row from being added, or nil.
func (r *repair) obstacleTo(t *topic, earlier *row) *obstacle {
	forbids := func(o *obstacle) bool {
		return o.kind == missingInput || o.kind == incompleteSource || (o.kind == lostRows && earlier.label.Incomplete) || o.mayBeCountedIn(earlier)
	}
	var indirect *obstacle
	for _, out := range t.outputs {
		ends, device := out.successors(&earlier.label), ""
		if ends.Last() > r.ends.Last() {
			return &obstacle{cause: cause{reason: stillOpen}}
		}
		if out.deviceKey >= 0 {
			device = r.deviceOfEarlier(t, &earlier.label)
		}
		if o := out.obstacles.find(device, ends, forbids); o != nil {
			return o
		}
		indirect = cmp.Or(indirect, out.obstacles.find(device, ends, func(o *obstacle) bool { return o.kind == earlierRow }))
	}
	return indirect
}

// withdrawEarlier is step 4.
func (r *repair) withdrawEarlier() error {
	for _, t := range r.topics {
		if !r.withdraws() || t.surveyed { // step 1 has found no earlier rows
			continue
		}
		if err := r.survey(t); err != nil {
			return err
		}
		err := r.eachEarlier(t, r.ends, func(record *history.Row, label *rowid.Label) error {
			if label == nil || label.Loose || label.Withdrawn {
				return nil
			}
			earlier := writtenRow(record, label)
			switch found := r.obstacleTo(t, &earlier); {
			case !t.succeeds(label, r.owned):
				if !r.piece.More || label.End < r.owned.First() {
					r.keep(&obstacle{cause: cause{reason: overlapping}}, windows.Instant(label.End), 1)
				}
			case found != nil:
				r.keep(found, windows.Instant(label.End), 1)
			default:
				return r.withdraw(t, &earlier, false)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
