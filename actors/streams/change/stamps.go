package change

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

// How a run gets the stamps for the labels of its rows.
//
// # Steps
//
//  1. Before a pipeline is changed or deleted, the node reads from the checkpoints how far the pipeline
//     has read and written.
//  2. The transaction stores the stamps before the definition, so a core that knows a run knows its stamps.
//  3. A query that keeps its state keeps its stamp. Every other query gets a greater version.
//
// Only input that an earlier run may have counted makes rows incomplete. If the first run marked its rows
// too, the rows of a restart would replace them, although the restart has seen even less.

// maxDeletedStamps bounds the deleted pipelines whose stamps the hub keeps.
const maxDeletedStamps = 256

// earlierRuns is the result of step 1.
type earlierRuns struct {
	written   map[string]windows.Span // see settings.Stamps
	read      *windows.Tick
	rowsAfter *windows.Tick
	// rereadsFrom is the time from which a pipeline that is created again will read all of its input. It is
	// nil if the pipeline will start at the present, or where other pipelines read.
	rereadsFrom *windows.Tick
}

// studyEarlierRuns makes step 1. Without checkpoints, it assumes that the pipeline has reached the present.
func (ed *Editor) studyEarlierRuns(ctx context.Context, name string) earlierRuns {
	stamps := settings.ParseStamps(ed.Settings.Get(settings.PipelineStamps + name))
	earlier := earlierRuns{written: map[string]windows.Span{}, read: stamps.Read, rowsAfter: stamps.RowsAfter}
	maps.Copy(earlier.written, stamps.Written)

	stored := ed.catalog.Stored(name)
	plan := ed.catalog.Plan(&stored)
	if !reach.HasLabels(plan) {
		// No stored query labels its rows, so there is nothing to add.
		return earlier
	}
	if stamps.Newest == 0 {
		// An earlier release has stored the pipeline, without noting where its rows begin.
		course := ed.Settings.Course(name)
		earlier.rowsAfter = firstRows(&stored, plan, &course, ed.Settings.ChangedAt(settings.PipelineStart+name))
	}

	closed, read := ed.progressOf(ctx, &stored)
	if read > windows.MinTick {
		earlier.read = laterOf(earlier.read, &read)
	}

	for _, q := range plan {
		if !q.FollowsWindow() {
			continue
		}

		watermark := closed
		if len(q.First().Over) > 0 {
			// Each key has its own watermark, which can be ahead of the partition's watermark.
			watermark = max(closed, read-stored.OutOfOrder)
		}
		earlier.written[q.Into] = earlier.written[q.Into].Join(closedWindows(q, earlier.rowsAfter, watermark))
	}
	return earlier
}

// progressOf returns the greatest watermark of a stored pipeline, and the latest event time that the pipeline
// has reached. Each is MinTick if there is none.
func (ed *Editor) progressOf(ctx context.Context, stored *pipelines.Definition) (closed, read windows.Tick) {
	closed, read = windows.MinTick, windows.MinTick
	cores, err := ed.runner.CommittedCores(ctx, func(d *pipelines.Definition) bool { return d.Name == stored.Name })
	unknown := err != nil || (len(cores) == 0 && ed.catalog.Reads(stored, ed.Topics.DeviceLog))
	if unknown {
		closed = windows.TickOf(ed.Group.Clocks().Stamp)
	}

	for _, core := range cores {
		for _, at := range core.Entries(stored.Name) {
			closed = max(closed, windows.Tick(at.Watermark))
			read = max(read, windows.Tick(at.MaxTs))
		}
	}
	return closed, max(read, closed)
}

// closedWindows returns the ends of the windows that a query has closed at a watermark. rowsAfter is
// [settings.Stamps.RowsAfter].
func closedWindows(q *sql.Query, rowsAfter *windows.Tick, watermark windows.Tick) windows.Span {
	ends := windows.Span{After: windows.MinTick, Until: watermark}
	if rowsAfter != nil {
		ends.After = *rowsAfter
	}
	if q.Window != nil && q.Window.StartInclusive {
		return ends
	}

	// The window that ends at the watermark includes that time, so it is still open.
	return windows.SpanFrom(ends.First(), watermark)
}

// studyStamps makes step 1 for a pipeline that is about to be stored.
func (ed *Editor) studyStamps(ctx context.Context, c *pending) {
	stored := ed.catalog.Stored(c.def.Name)
	needsNotes := c.def.Repair > 0 && c.def.References != "" // if the change brings new reference data
	if stored == c.def && !c.how.Restart && !needsNotes {
		return
	}

	// A result topic that was deleted or never written has no rows that the new run could rewrite.
	c.earlier = new(ed.studyEarlierRuns(ctx, c.def.Name))
	maps.DeleteFunc(c.earlier.written, func(topic string, _ windows.Span) bool { return ed.isUnwritten(ctx, topic) })

	// New cores read a topic from its oldest record, as a backfill from the start does.
	createdAgain := stored.Name == "" && c.earlier.read != nil
	if createdAgain && ed.startsWithOldest(&c.def) {
		if course, err := ed.planBackfill(ctx, &c.def, How{FromStart: true}); err == nil {
			c.earlier.rereadsFrom = course.Began
		}
	}
}

// isUnwritten reports whether a topic is known to have never had a record.
func (ed *Editor) isUnwritten(ctx context.Context, topic string) bool {
	ranges, err := ed.Log.Offsets(ctx, topic)
	for p, r := range ranges {
		if ed.Log.Gaps(topic, p).Count(0, r.High) > 0 {
			return false
		}
	}
	return err == nil || errors.Is(err, eventlog.ErrNoTopic)
}

// startsWithOldest reports whether a new pipeline gets new cores over topics: see start.go in package streams.
func (ed *Editor) startsWithOldest(d *pipelines.Definition) bool {
	t, _ := ed.catalog.Compile(d)           // a definition that does not compile gets no stamps
	others, _, _ := ed.Settings.Pipelines() // no pipeline runs after this error

	for _, topic := range t.SourceTopics() {
		readsTopic := func(other pipelines.Definition) bool { return ed.catalog.Reads(&other, topic) }
		switch {
		case topic == ed.Topics.DeviceLog:
			// The pipeline starts at the present.
			return false
		case slices.ContainsFunc(others, readsTopic):
			// The pipeline joins running cores at their positions.
			return false
		}
	}
	return true
}

// stampEntries makes steps 2 and 3. values are the settings of a transaction, and next is
// [Verdict.Course].
func (ed *Editor) stampEntries(c *pending, values map[string][]byte, next *settings.Course, notes []settings.Note) ([]settings.Entry, error) {
	name := c.def.Name
	stored := ed.catalog.Stored(name)
	plan := ed.catalog.Plan(&c.def)
	stamps := settings.ParseStamps(values[settings.PipelineStamps+name])

	unchanged := stored == c.def && next == nil
	neverLabeled := !reach.HasLabels(plan) && stamps.Newest == 0
	if unchanged || neverLabeled {
		return ed.noteEntries(name, values, notes) // only new reference data has notes here
	}

	before := ed.Settings.Course(name)
	course := cmp.Or(next, &before)
	now := ed.Group.Clocks().Stamp
	stamps.Advance(now)

	stamps.Meanings = nil // the definition has them again
	for _, n := range notes {
		stamps.AddNote(n)
	}

	if c.earlier != nil {
		stamps.Written = c.earlier.written
		stamps.Read = c.earlier.read
		stamps.RowsAfter = c.earlier.rowsAfter
	}
	startsAnew := stored.Name == "" || (c.how.backfills() && next != nil)
	if startsAnew {
		stamps.RowsAfter = firstRows(&c.def, plan, course, now)
	}
	if startsAnew && (c.how.backfills() || ed.startsWithOldest(&c.def)) {
		ed.noteRestores(&stamps, &c.def, plan)
	}

	// The earlier runs need their stamps for as long as they write rows.
	oldestRun := before.Current.Number
	if len(before.Previous) > 0 {
		oldestRun = before.Previous[0].Number
	}
	stamps.Add(ed.stampRun(c, &stamps, before.Current.Of(stored), course), oldestRun)

	e, err := stamps.Entry(name)
	return []settings.Entry{e}, err
}

// stampRun makes step 3 for the current run of a course. replaced is the stored definition with the number of its run.
func (ed *Editor) stampRun(c *pending, stamps *settings.Stamps, replaced pipelines.Definition, course *settings.Course) settings.StampedRun {
	oldStamps := stamps.Of(replaced.Run)
	oldIDs := ed.queryIDs(replaced)
	plan := ed.catalog.Plan(&c.def)
	missed := ed.missedBy(c, course, stamps.Read)

	run := settings.StampedRun{Number: course.Current.Number}
	for i, id := range ed.queryIDs(course.Current.Of(c.def)) {
		old := slices.Index(oldIDs, id)
		keepsState := old >= 0

		var stamp rowid.Stamp
		switch {
		case keepsState && old < len(oldStamps):
			stamp = oldStamps[old]

		case keepsState:
			// The query was stored without a stamp, and goes on without a stamp.

		case course.Deciding != 0:
			// The query takes over in an edit.
			stamp = editedStamp(stamps.Newest, oldStamps)

		default:
			// The query starts without state, so it may miss input and write windows again.
			stamp = rowid.Stamp{Version: stamps.Newest, Missed: missed, Rewrites: stamps.Written[plan[i].Into]}
		}
		run.Queries = append(run.Queries, stamp)
	}
	return run
}

// editedStamp returns the stamp of a query that takes over from the queries with the old stamps. It reads
// their input again and repeats none of their rows, so it misses and rewrites only what they did.
func editedStamp(version uint64, old []rowid.Stamp) rowid.Stamp {
	stamp := rowid.Stamp{Version: version}
	for _, o := range old {
		stamp.Missed = laterOf(stamp.Missed, o.Missed)
		stamp.Rewrites = stamp.Rewrites.Join(o.Rewrites)
	}
	return stamp
}

// missedBy returns [rowid.Stamp.Missed] for the queries that a change starts without an edit.
func (ed *Editor) missedBy(c *pending, course *settings.Course, read *windows.Tick) *windows.Tick {
	switch {
	case read == nil:
		// No earlier run has counted any input.
		return nil

	case c.how.backfills():
		// A backfill reads everything again from there.
		return course.Began

	case c.earlier != nil && c.earlier.rereadsFrom != nil:
		// New cores read everything again that the sources still have.
		return c.earlier.rereadsFrom

	case ed.catalog.Reads(&c.def, ed.Topics.DeviceLog):
		// The run starts at the present, which may be later than the checkpoints.
		return laterOf(read, new(windows.TickOf(ed.Group.Clocks().Stamp)))
	}
	return read
}

// queryIDs returns a text for each query of a run. A query keeps its state if the next run has the same text.
func (ed *Editor) queryIDs(d pipelines.Definition) (ids []string) {
	for _, parts := range pipelines.QueryIDs(&d, ed.catalog.Plan(&d)) {
		ids = append(ids, strings.Join(parts, " "))
	}
	return ids
}

// firstRows returns [settings.Stamps.RowsAfter] for a pipeline that was started at a time.
func firstRows(d *pipelines.Definition, queries []*sql.Query, course *settings.Course, started time.Time) *windows.Tick {
	readsTopic := slices.ContainsFunc(sql.Leaves(queries), func(q *sql.Query) bool { return !q.FromDevices })

	switch {
	case course.From != nil:
		// The user has named the time of the first rows.
		return new(windows.Since(*course.From).After)

	case readsTopic, !course.Backfilled.IsZero():
		// The first records may be of any age.
		return nil

	case started.IsZero():
		// The time of the start is unknown.
		return nil
	}

	// The pipeline has read only messages that arrived after its start, but those may have been late.
	oldest := windows.TickOf(started) - d.Late - reach.LongestGrace(queries)
	return new(windows.Since(oldest).After)
}

// deletedStamps returns the settings that keep the stamps of a pipeline beyond its deletion.
func (ed *Editor) deletedStamps(name string, earlier earlierRuns, values map[string][]byte) ([]settings.Entry, error) {
	key := settings.PipelineStamps + name
	stamps := settings.ParseStamps(values[key])

	// A pipeline that has read nothing has written no rows that a successor must outrank.
	// Repairs can have written rows, though, and the notes of a restore say that rows are missing.
	mayHaveRows := ed.catalog.Stored(name).Repair > 0 || len(stamps.Notes) > 0
	if earlier.read == nil && !mayHaveRows {
		if stamps.Newest == 0 {
			return nil, nil
		}
		return []settings.Entry{{Key: key}}, nil
	}

	stamps.Written = earlier.written
	stamps.Read = earlier.read
	if stored := ed.catalog.Stored(name); stored.Repair > 0 {
		stamps.Meanings = ed.meaningsOf(&stored, nil)
	}
	stamps.Advance(ed.Group.Clocks().Stamp)
	e, err := stamps.Entry(name)
	return append([]settings.Entry{e}, ed.evictStamps(name, values)...), err
}

// evictStamps makes room for the stamps of a pipeline that is being deleted. At maxDeletedStamps, it returns
// the entry that deletes the oldest stamps of another deleted pipeline.
func (ed *Editor) evictStamps(name string, values map[string][]byte) []settings.Entry {
	var deleted []string
	for key := range values {
		other, isStamps := strings.CutPrefix(key, settings.PipelineStamps)
		if isStamps && other != name && values[settings.Pipeline+other] == nil {
			deleted = append(deleted, key)
		}
	}
	if len(deleted) < maxDeletedStamps {
		return nil
	}

	oldest := slices.MinFunc(deleted, func(a, b string) int { return cmp.Compare(ed.Settings.Written(a), ed.Settings.Written(b)) })
	return []settings.Entry{{Key: oldest}}
}

// laterOf returns the later of two times, each of which may be nil.
func laterOf(a, b *windows.Tick) *windows.Tick {
	if a == nil || (b != nil && *b > *a) {
		return b
	}
	return a
}
