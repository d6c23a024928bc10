package handover

import (
	"context"
	"errors"
	"reflect"
	"slices"

	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// How an edit takes over when retention has deleted input that the new run would need.
//
// Only the old run has the state of that input. So step 2 moves the switch time ahead,
// until no later row depends on a deleted record. Both runs read all records until then.
//
// # Example
//
// The retention is one day, and the query changes on 20 March.
//
//	Tumbling(month, 1)            the old run writes March
//	the same with HOLD of 15 days the old run also writes April, which needs readings from 17 March on
//	Hopping(day, 30, 1)           the old run writes the windows that began before 20 March
//
// Why not give the old state to the new run: the state depends on the conditions, keys and aggregates of
// the query, which are what an edit changes.

// rewindCovers reports whether the rewind points of the old queries in their sources lie before all records
// that the new queries need. They cover neither other windows and conditions, nor state behind the shuffle topic.
func rewindCovers(old, next []*sql.Query, shuffled bool) bool {
	if shuffled && slices.ContainsFunc(old, func(q *sql.Query) bool { return q.KeepsState() && !reach.TumblesOverRecords(q) }) {
		return false
	}

	for _, q := range next {
		covers := func(o *sql.Query) bool {
			return o.Within() >= q.Within() && slices.EqualFunc(o.Nodes(), q.Nodes(), sameInput)
		}
		if q.Lookback()+q.Within() > 0 && !slices.ContainsFunc(old, covers) {
			return false
		}
	}
	return true
}

// sameInput reports whether two steps keep the same records for the same time.
func sameInput(a, b *sql.Query) bool {
	sameWindow := a.Reach() == b.Reach() && reflect.DeepEqual(a.Window, b.Window)
	sameRecords := a.Source == b.Source && sameText(a.Timestamp, b.Timestamp) && sameText(a.Where, b.Where)
	return sameWindow && sameRecords
}

func sameText(a, b *sql.Expr) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.String() == b.String()
}

// lostInput says that retention may have deleted records of a topic with times up to upTo.
type lostInput struct {
	topic string // "": nothing is lost
	upTo  windows.Tick
}

// findLostInput returns the newest deleted input that the new run needs for the rows after a time.
func (t *takeover) findLostInput(ctx context.Context, after windows.Tick) (lostInput, error) {
	covered := rewindCovers(t.old.Plan, t.next.Plan, t.wasShuffled())
	neededAfter := reach.FirstInput(t.next.Plan, after) - 1

	lost := lostInput{upTo: neededAfter} // older losses do no harm
	for _, topic := range t.next.SourceTopics() {
		upTo, err := t.newestLost(ctx, topic, neededAfter, covered)
		if err != nil {
			return lostInput{}, err
		}
		if upTo > lost.upTo {
			lost = lostInput{topic: topic, upTo: upTo}
		}
	}
	return lost, nil
}

// newestLost returns the latest possible time of a deleted record of one source, or Unset. It leaves out the
// partitions that are known to have all records after neededAfter. covered is the result of rewindCovers.
func (t *takeover) newestLost(ctx context.Context, topic string, neededAfter windows.Tick, covered bool) (windows.Tick, error) {
	there, err := t.Log.Offsets(ctx, topic)
	if errors.Is(err, eventlog.ErrNoTopic) {
		return windows.Unset, nil
	}
	if err != nil {
		return 0, err
	}
	indexed, err := t.catalog.OffsetsFor(ctx, t.next.def, t.next.Plan, topic, neededAfter, there)
	if err != nil {
		return 0, err
	}

	newest := windows.Unset
	for p := range min(len(t.held[topic]), len(indexed)) {
		h := &t.held[topic][p]
		retained := there[int32(p)]
		if retained.Start <= t.originOf(topic, p) {
			continue // retention has deleted no record of this pipeline
		}
		newest = max(newest, h.newestMissed(t.next.def.Early))

		// The new run starts at the rewind point, or earlier if it needs other records than the old run.
		hasRewindPoint := h.rewind >= retained.Start
		hasOtherRecords := covered || indexed[p] > retained.Start
		if hasRewindPoint && hasOtherRecords {
			continue
		}

		deleted, err := t.newestDeleted(ctx, topic, int32(p), retained)
		if err != nil {
			return 0, err
		}
		newest = max(newest, deleted)
	}
	return newest, nil
}

// originOf returns the first offset that any run may read in a partition in which the old run is held.
func (t *takeover) originOf(topic string, p int) int64 {
	if origin := t.course.Origin[topic]; p < len(origin) {
		return origin[p]
	}
	return t.held[topic][p].from
}

// newestDeleted returns the latest possible time of a record before the retained offsets of a partition.
func (t *takeover) newestDeleted(ctx context.Context, topic string, p int32, retained eventlog.Range) (windows.Tick, error) {
	h := &t.held[topic][p]
	seen := h.newest
	if seen == windows.Unset {
		seen = t.newest
	}

	// The oldest record says something about the records before it only if arrival is the log's own timestamp.
	if !h.logTime || t.next.def.Arrival == "read" {
		return seen, nil
	}

	oldest, err := t.Log.FirstMatch(ctx, topic, p, retained.Start, retained.Stable, func(*eventlog.Record) bool { return true })
	if err != nil || oldest == nil {
		return seen, err
	}
	return min(seen, windows.TickOf(oldest.Timestamp)+min(t.next.def.Early, windows.MaxSpan)+expiryMargin), nil
}

// newestMissed returns the latest possible time of a record that the held run has lost, or Unset. The rewind
// points have moved past those records, and only the held run knows which rows to mark as incomplete.
func (h *heldRun) newestMissed(early windows.Tick) windows.Tick {
	newest := windows.Unset
	for _, loss := range h.losses {
		newest = max(newest, min(windows.Tick(loss.Until), windows.Tick(loss.At)+min(early, windows.MaxSpan)))
	}
	return newest
}

// expiryMargin keeps a new run away from the oldest records, which may expire before the run reads them.
const expiryMargin = 10 * windows.Minute

// awaitLostInput returns the switch time of an edit, given the time that would do if no input were lost.
func (t *takeover) awaitLostInput(at windows.Tick, lost lostInput) windows.Tick {
	old, next := t.old.run, t.next.run

	switch {
	case lost.topic == "":
		// An edit that replaces a waiting edit has that edit's switch time, and so waits for the same reason.
		replacesWaitingEdit := len(t.course.Previous) > 1 && old.After != nil && at == *old.After
		if replacesWaitingEdit {
			next.Expired = old.Expired
		}
		return at

	case next.Inherits, next.Retimed:
		// The old run cannot go on: it is suspended, or it would stall an actor.
		t.noteGap("retention had deleted older records of topic %s, so the first rows after the switch may be missing or partial; "+
			"keep the topic's records for at least %s", lost.topic, reach.LongestLookback(t.next.Plan).Duration())
		t.course.Began = new(max(*t.course.Began, lost.upTo))
		return at
	}

	next.Expired = lost.topic
	return reach.SwitchAfterLoss(t.old.Plan, t.next.Plan, at, lost.upTo)
}
