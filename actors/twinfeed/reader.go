package twinfeed

import (
	"context"
	"errors"

	"github.com/gemello/gemello/actors/partition/twinhistory"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Table is what a reader fills: a twins.Table, or a table of whole twins for a dry run.
type Table interface {
	// Reset removes all twins, and sets the enrichments that apply from an offset on.
	Reset(enrichments []twinhistory.Enrichment, from int64) error
	// Add is Set for a key that has not been added since the last Reset, and otherwise does nothing.
	Add(key, twin []byte) error
	Set(key, twin []byte) error
	// Enriched reports whether the table's contents depend on the enrichments.
	Enriched() bool
}

// head is what a devices core has committed.
type head struct {
	offset int64 // of the device log: the history has all changes before it
	twinhistory.State
}

// reader moves a table through the history of one partition.
//
// # Phases
//
//  1. seek finds the snapshot that the wanted offset is based on.
//  2. search skips records up to the beginning of a snapshot.
//  3. load adds the snapshot's copies to the table, then returns to the snapshot's beginning.
//  4. follow applies the versions up to the wanted offset. It returns to seek when the run ends,
//     and when the enrichments change, because the table has their values for every twin.
//
// # Offsets outside of a run
//
// Queries that only read enrichments see none there. Queries with twin columns see the next
// snapshot, and wait for it if necessary. That happens if a pipeline is behind when it is changed to
// use twins, or if history was deleted. Twins from a little later are more useful than NULL, and a
// replay finds the same snapshot.
type reader struct {
	history
	table Table
	// lost is called if the current run has no snapshot left to start from.
	lost func(base uint64)
	// inexact is called if the table gets twins from a later offset than the wanted one.
	inexact func(wanted, got int64)

	phase   phase
	begin   entry              // of the snapshot that was loaded
	changed twinhistory.Record // the newest change of enrichments that was reached
}

type phase uint8

const (
	seeking phase = iota
	searching
	loading
	following
)

// advance makes the table that of an offset, which must not be less than in the previous call. It
// returns the first offset for which the table no longer holds. That is the offset itself if the
// devices core has to commit more first.
func (r *reader) advance(ctx context.Context, offset int64, h *head, needsTwins bool) (until int64, err error) {
	if offset >= h.offset {
		return offset, nil
	}
	for retried := false; ; {
		done := false
		switch {
		case !h.Running() && offset >= h.Ended:
			r.phase, until, done = seeking, uncovered(offset, h.offset, needsTwins), true
			err = r.table.Reset(nil, 0)
		case r.phase == seeking:
			r.phase, err = searching, r.seek(ctx, offset)
		case r.phase == searching:
			until, done, err = r.search(ctx, offset, h, needsTwins)
		case r.phase == loading:
			until = offset
			done, err = r.load(ctx, h)
		default:
			until, done, err = r.follow(ctx, offset, h)
		}
		switch {
		case errors.Is(err, eventlog.ErrNoTopic): // the keeper creates it again
			r.phase = seeking
			r.lost(h.Base)
			return uncovered(offset, h.offset, needsTwins), r.table.Reset(nil, 0)
		case errors.Is(err, errMissing) && !retried:
			r.phase, retried = seeking, true
		case err != nil:
			r.phase = seeking
			return offset, err
		case done:
			return min(until, h.offset), nil
		}
	}
}

// uncovered returns the result of advance for an offset that has no history before end.
func uncovered(offset, end int64, needsTwins bool) int64 {
	if needsTwins {
		return offset
	}
	return end
}

func (r *reader) search(ctx context.Context, offset int64, h *head, needsTwins bool) (until int64, done bool, err error) {
	e, err := r.peek(ctx, h)
	for ; err == nil && e != nil && !e.BeginsSnapshot(); e, err = r.peek(ctx, h) {
		r.skip()
	}
	switch {
	case e == nil && (err == nil || errors.Is(err, errMissing)):
		r.phase = seeking
		r.lost(h.Base)
		return uncovered(offset, h.offset, needsTwins), true, r.table.Reset(nil, 0)
	case err != nil:
		return 0, false, err
	case e.Position > offset && !needsTwins:
		return e.Position, true, r.table.Reset(nil, 0)
	case e.Position > offset:
		r.inexact(offset, e.Position)
	}
	r.phase, r.begin = loading, *e
	r.skip()
	if r.changed.Seq > r.begin.Seq {
		return 0, false, r.table.Reset(r.changed.Enrichments, r.changed.Position)
	}
	r.changed = r.begin.Record
	return 0, false, r.table.Reset(r.begin.Enrichments, r.begin.Position)
}

// load reports whether it has to wait for the rest of the snapshot.
func (r *reader) load(ctx context.Context, h *head) (wait bool, err error) {
	for {
		e, err := r.peek(ctx, h)
		switch {
		case err != nil:
			return false, err
		case e == nil && h.Running():
			return true, nil
		case e == nil || e.Kind == twinhistory.KindStart: // the run has ended before its snapshot
			r.phase = searching
			return false, nil
		case e.Kind == twinhistory.KindComplete:
			r.phase = following
			r.moveTo(r.begin.offset+1, r.begin.Seq)
			return false, nil
		case e.Kind == twinhistory.KindCopy:
			if err := r.table.Add(e.key, e.Twin); err != nil {
				return false, err
			}
		}
		r.skip()
	}
}

func (r *reader) follow(ctx context.Context, offset int64, h *head) (until int64, done bool, err error) {
	for {
		e, err := r.peek(ctx, h)
		switch {
		case err != nil:
			return 0, false, err
		case e == nil && h.Running():
			return h.offset, true, nil
		case e == nil:
			return h.Ended, true, nil
		case e.Kind == twinhistory.KindStart && offset < e.Ended:
			return e.Ended, true, nil
		case e.Kind == twinhistory.KindStart:
			r.phase = searching
			return 0, false, nil
		case e.Position > offset:
			return e.Position, true, nil
		case e.Kind == twinhistory.KindVersion:
			if err := r.table.Set(e.key, e.Twin); err != nil {
				return 0, false, err
			}
		case e.Kind == twinhistory.KindEnrichments && e.Seq > r.changed.Seq && r.table.Enriched():
			same := twinhistory.SameEnrichments(e.Enrichments, r.changed.Enrichments)
			if r.changed = e.Record; !same {
				r.phase = seeking
				return 0, false, nil
			}
		}
		r.skip()
	}
}
