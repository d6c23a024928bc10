package migration

import (
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
	"github.com/gemello/gemello/windows/rowid"
)

// runProgress sums up the checkpoints of a run. Each time is Unset if no core has reached one.
type runProgress struct {
	lowest, highest windows.Tick // of the watermarks
	newest          windows.Tick // no record that the run has read is later
}

func (r *storedRun) progress() runProgress {
	p := runProgress{lowest: windows.Never, highest: windows.Unset, newest: windows.Unset}
	for _, e := range r.entries {
		for _, at := range e.list {
			watermark := windows.Tick(at.Watermark)
			if watermark > windows.MinTick {
				p.lowest = min(p.lowest, watermark)
			}
			p.highest = max(p.highest, watermark)
			p.newest = max(p.newest, watermark, windows.Tick(at.MaxTs))

			if at.Written.Outputs > 0 { // the other times are from before the step
				p.newest = max(p.newest, windows.Tick(at.Written.Reached))
			}
			if r.hasNode(func(q *sql.Query) bool { return len(q.Over) > 0 }) && watermark > windows.MinTick {
				p.newest = max(p.newest, windows.Tick(at.Arrival)+min(r.definition.Early, windows.Day)) // checkpoints lack the times of keys
			}
		}
	}

	p.lowest = min(p.lowest, p.highest)
	return p
}

// outdatedRows are the doubts that a step has about the rows of one pipeline.
type outdatedRows struct {
	name    string
	now     time.Time
	queries int // of the stored definition
	notes   []settings.Note
	gap     settings.Gap // about the rows without windows; it has no topics if there are none
}

// outdate returns the doubts about the rows that some runs have computed from input after a time, which may be Unset. These
// are the written rows, and those of the open windows, which keep what they have counted. why continues "because".
func (h *Hub) outdate(p *storedPipeline, runs []*storedRun, cause reasons.Code, since windows.Tick, why string) *outdatedRows {
	now := h.Now()
	o := &outdatedRows{name: p.name, now: now, queries: len(p.current().queries)}
	o.gap = settings.Gap{
		Text:    fmt.Sprintf("the rows before %s may be wrong, because %s", now.UTC().Format(time.RFC3339), why),
		Until:   time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC), // until the owner accepts it
		Upgrade: true,
		Written: windows.Span{After: since, Until: windows.TickOf(now)},
	}

	past, open := map[string]windows.Span{}, map[string]windows.Span{}
	for _, r := range runs {
		if hasReadNothing := r.hasEntries() && r.progress().newest <= windows.MinTick; hasReadNothing && !r.run.Edited {
			continue
		}

		for i, q := range r.queries {
			if !q.FollowsWindow() {
				if !slices.Contains(o.gap.Topics, q.Into) {
					o.gap.Topics = append(o.gap.Topics, q.Into)
				}
				continue
			}

			written, counting := r.windowsOf(i, cause, windows.TickOf(now))
			affected := windows.Span{After: since, Until: windows.MaxTick}
			past[q.Into] = past[q.Into].Join(written.Common(affected))
			open[q.Into] = open[q.Into].Join(counting.Common(affected))
		}
	}

	// A written row with a moved end may lie in the span of the open window, and must stay marked when that has closed.
	for topic, ends := range past {
		if cause == reasons.ZoneChanged && !ends.IsEmpty() {
			past[topic] = ends.Join(open[topic])
			delete(open, topic)
		}
	}

	// The owner decides about written rows. With the setting repair, the hub itself corrects a window that has no row yet.
	var draft settings.Stamps
	draft.AddNotes(settings.Note{Cause: cause}, past)
	draft.AddNotes(settings.Note{Cause: reasons.OpenAtUpgrade, Pending: p.current().definition.Repair > 0}, open)
	o.notes = draft.Notes
	return o
}

// largestMove is how far new zone rules can move an edge.
const largestMove = 2 * windows.Hour

// windowsOf returns the ends of the windows that a query of a run has written, and of those that depend on the records
// which it has read since.
func (r *storedRun) windowsOf(query int, cause reasons.Code, now windows.Tick) (written, counting windows.Span) {
	p, parts := r.progress(), r.queries[query].Parts()
	if p.highest <= windows.MinTick {
		// A run that was restored from a backup file computes its open windows anew.
		if restored := r.run.Written; query < len(restored) && restored[query] > windows.MinTick {
			now = restored[query]
		}
		return windows.UpTo(now), counting
	}

	closed := reach.ClosedBy(parts, p.lowest)
	if window := reach.RowWindow(r.queries[query]); window != nil {
		closed = window.PreviousEnd(window.FirstEnd(closed + 1))
	}

	// If the edges are later now, the newest records are counted in the window after their own.
	if cause == reasons.ZoneChanged {
		p.newest += largestMove
	}

	last := reach.SwitchAfterLoss(parts, parts, p.newest, p.newest)
	if r.run.Until != nil { // a previous run goes on up to its switch
		last = max(last, *r.run.Until)
	}
	return windows.UpTo(closed), windows.Span{After: closed, Until: last}
}

// entries returns the settings that store a course with the doubts.
func (o *outdatedRows) entries(values map[string][]byte, course settings.Course) ([]settings.Entry, error) {
	if o.gap.IsDoubt() {
		course.Gaps = slices.Clone(course.Gaps)
		reach.AddGap(&course, o.gap)
	}
	courseEntry, err := course.Entry(o.name)
	if err != nil || len(o.notes) == 0 {
		return []settings.Entry{courseEntry}, err
	}

	// The rows of a run that was started in the past without a stamp have that time as their version, and keep it.
	stamps := settings.ParseStamps(values[settings.PipelineStamps+o.name])
	if backfilled := course.Backfilled.UnixMicro(); backfilled > int64(stamps.Newest) {
		stamps.Runs = []settings.StampedRun{{Queries: slices.Repeat([]rowid.Stamp{{Version: uint64(backfilled)}}, o.queries)}}
	}

	stamps.Advance(o.now)
	for _, n := range o.notes {
		stamps.AddNote(n)
	}
	stampsEntry, err := stamps.Entry(o.name)
	return []settings.Entry{courseEntry, stampsEntry}, err
}
