package handover

import (
	"context"
	"errors"
	"reflect"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// How an edit takes over when retention has deleted input that the new run would need.
//
// Only the old run has the state of that input. So step 2 in package handover moves the switch time ahead,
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
	sameInput := func(a, b *sql.Query) bool {
		return a.Reach() == b.Reach() && reflect.DeepEqual(a.Window, b.Window) &&
			a.Source == b.Source && sameText(a.Timestamp, b.Timestamp) && sameText(a.Where, b.Where)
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

// findLostInput returns the newest deleted input that the current run of a course needs for the rows after
// a time. newest is the latest time that the held run has seen on any partition.
func (st *Steerer) findLostInput(ctx context.Context, course *settings.Course, d *pipelines.Definition, held map[string][]heldRun, after, newest windows.Tick) (lostInput, error) {
	t, _ := st.catalog.Compile(d) // decide has compiled both
	before, _ := st.catalog.Compile(course.Previous[len(course.Previous)-1].Definition)
	covered := rewindCovers(before.Plan, t.Plan, len(held[before.Shuffle.Name]) > 0)
	needed := reach.FirstInput(t.Plan, after) - 1
	lost := lostInput{upTo: needed}
	for _, topic := range t.SourceTopics() {
		there, err := st.Log.Offsets(ctx, topic)
		if errors.Is(err, eventlog.ErrNoTopic) {
			continue
		}
		if err != nil {
			return lost, err
		}
		offsets, err := st.catalog.OffsetsFor(ctx, d, t.Plan, topic, needed, there)
		if err != nil {
			return lost, err
		}
		for p, h := range held[topic][:min(len(held[topic]), len(offsets))] {
			r, origin := there[int32(p)], h.from
			if p < len(course.Origin[topic]) {
				origin = course.Origin[topic][p]
			}
			if r.Start <= origin {
				continue
			}
			if missed := h.newestMissed(d.Early); missed > lost.upTo {
				lost = lostInput{topic, missed}
			}
			if h.rewind >= r.Start && (covered || offsets[p] > r.Start) {
				continue
			}
			upTo := h.newest
			if upTo == windows.Unset {
				upTo = newest
			}
			if h.logTime && d.Arrival != "read" { // other timestamps say nothing about the records before them
				oldest, err := st.Log.FirstMatch(ctx, topic, int32(p), r.Start, r.Stable, func(*eventlog.Record) bool { return true })
				if err != nil {
					return lost, err
				}
				if oldest != nil {
					upTo = min(upTo, windows.TickOf(oldest.Timestamp)+min(d.Early, windows.MaxSpan)+expiryMargin)
				}
			}
			if upTo > lost.upTo {
				lost = lostInput{topic, upTo}
			}
		}
	}
	return lost, nil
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
func (st *Steerer) awaitLostInput(course *settings.Course, old, next []*sql.Query, at windows.Tick, lost lostInput) windows.Tick {
	held, run := &course.Previous[len(course.Previous)-1], &course.Current
	switch {
	case lost.topic == "":
		if len(course.Previous) > 1 && held.After != nil && at == *held.After {
			run.Expired = held.Expired // this edit replaces an edit that still waits
		}
	case run.Inherits, run.Retimed, !st.Settings.Has(settings.SnapshotsReady): // the old run cannot go on
		reach.NoteGap(course, st.Group.Now(), next, "retention had deleted older records of topic %s, so the first rows after the switch may be missing or partial; "+
			"keep the topic's records for at least %s", lost.topic, reach.LongestLookback(next).Duration())
		course.Began = new(max(*course.Began, lost.upTo))
	default:
		run.Expired = lost.topic
		return reach.SwitchAfterLoss(old, next, at, lost.upTo)
	}
	return at
}
