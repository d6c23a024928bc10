package streams

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// How an edit takes over when retention has deleted input that the new run would need.
//
// Only the old run has the state of that input. So step 2 in handover.go moves the switch time ahead,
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

// firstInput returns the time of the oldest record that can affect the rows of the queries after a time.
// Unlike oldestNeeded, it follows the calendar exactly. A margin would delay a switch by a whole window.
func firstInput(queries []*sql.Query, after windows.Tick) windows.Tick {
	if after <= windows.MinTick {
		return windows.MinTick
	}
	first := after + 1
	var visit func(q *sql.Query, from windows.Tick)
	visit = func(q *sql.Query, from windows.Tick) {
		switch w := q.FixedWindow(); {
		case q.Actor() != nil: // it gets no row twice
			from = after + 1
		case w != nil:
			hold, _ := q.Operator.(sql.Hold)
			from = w.Start(w.EndFrom(from)) - hold.Valid
			if !w.StartInclusive {
				from++
			}
		default:
			from -= q.Reach()
		}
		first = min(first, from-q.Within())
		for _, in := range q.Reads() {
			for _, part := range in.Query.Parts() {
				visit(part, from)
			}
		}
	}
	for _, q := range queries {
		visit(q, after+1)
	}
	return max(first, windows.MinTick)
}

// switchAfterLoss returns the first switch time from at on for which the new queries need no record up to
// the time lost.
func switchAfterLoss(old, next []*sql.Query, at, lost windows.Tick) windows.Tick {
	for latest := lost + longestLookback(next); at < latest; {
		if middle := at + (latest-at)/2; firstInput(next, middle) > lost {
			latest = middle
		} else {
			at = middle + 1
		}
	}
	// A window that the edit removes must end first, because no other row counts the deleted records.
	complete := at
	for _, q := range old {
		w := rowWindow(q)
		if w != nil && !slices.ContainsFunc(next, func(n *sql.Query) bool { return reflect.DeepEqual(w, rowWindow(n)) }) {
			at = max(at, w.EndFrom(complete))
		}
	}
	return commonEdge(old, next, at, at)
}

// rewindCovers reports whether the rewind points of the old queries in their sources lie before all records
// that the new queries need. They cover neither other windows and conditions, nor state behind the shuffle topic.
func rewindCovers(old, next []*sql.Query, shuffled bool) bool {
	if shuffled && slices.ContainsFunc(old, func(q *sql.Query) bool { return q.KeepsState() && !tumblesOverRecords(q) }) {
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

// tumblesOverRecords reports whether a query is one tumbling window over a source. All of its open
// state is on the cores of that source, with or without a shuffle.
func tumblesOverRecords(q *sql.Query) bool {
	return q.IsLeaf() && q.Window != nil && q.Window.Size <= q.Window.Hop && q.Dedup == nil && len(q.Union) == 0
}

// lostInput says that retention may have deleted records of a topic with times up to upTo.
type lostInput struct {
	topic string // "": nothing is lost
	upTo  windows.Tick
}

// findLostInput returns the newest deleted input that the current run of a course needs for the rows after
// a time. newest is the latest time that the held run has seen on any partition.
func (rn *Runner) findLostInput(ctx context.Context, course *settings.Course, d *pipelines.Definition, held map[string][]heldRun, after, newest windows.Tick) (lostInput, error) {
	t, _ := rn.topicsOf(d) // decide has compiled both
	before, _ := rn.topicsOf(course.Previous[len(course.Previous)-1].Definition)
	covered := rewindCovers(before.plans[0], t.plans[0], len(held[before.shuffle.Name]) > 0)
	needed := firstInput(t.plans[0], after) - 1
	lost := lostInput{upTo: needed}
	for _, topic := range t.sourceTopics() {
		there, err := rn.log.Offsets(ctx, topic)
		if errors.Is(err, eventlog.ErrNoTopic) {
			continue
		}
		if err != nil {
			return lost, err
		}
		offsets, err := rn.offsetsFor(ctx, d, t.plans[0], topic, needed, there)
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
				oldest, err := rn.log.FirstMatch(ctx, topic, int32(p), r.Start, r.Stable, func(*eventlog.Record) bool { return true })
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
func (rn *Runner) awaitLostInput(course *settings.Course, old, next []*sql.Query, at windows.Tick, lost lostInput) windows.Tick {
	held, run := &course.Previous[len(course.Previous)-1], &course.Current
	switch {
	case lost.topic == "":
		if len(course.Previous) > 1 && held.After != nil && at == *held.After {
			run.Expired = held.Expired // this edit replaces an edit that still waits
		}
	case run.Inherits, run.Retimed, !rn.Settings.Has(settings.SnapshotsReady): // the old run cannot go on
		rn.noteGap(course, next, "retention had deleted older records of topic %s, so the first rows after the switch may be missing or partial; "+
			"keep the topic's records for at least %s", lost.topic, longestLookback(next).Duration())
		course.Began = new(max(*course.Began, lost.upTo))
	default:
		run.Expired = lost.topic
		return switchAfterLoss(old, next, at, lost.upTo)
	}
	return at
}

// waitingEditWarnings says when a changed query takes over, while it waits because of expired input.
func waitingEditWarnings(course *settings.Course, d *pipelines.Definition) []pipeline.Warning {
	run := &course.Current
	if run.Expired == "" || len(course.Previous) == 0 || *course.Previous[0].Definition == *d {
		return nil
	}
	remedy := "apply the pipeline with --restart"
	if d.Messages {
		remedy = "give the module another name"
	}
	return SourceWarnings([]string{fmt.Sprintf("the change takes over at %s, the first window boundary that needs no record that retention has deleted from topic %s; "+
		"the previous query writes the rows up to that time; to switch now and drop the open windows, %s", *run.After, run.Expired, remedy)})
}
