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
	t, err := ed.catalog.Compile(&stored)
	if err != nil || !reach.HasLabels(t.Plan) {
		return earlier
	}
	if stamps.Newest == 0 { // an earlier release has stored the pipeline
		course := ed.Settings.Course(name)
		earlier.rowsAfter = firstRows(&stored, t.Plan, &course, ed.Settings.ChangedAt(settings.PipelineStart+name))
	}
	closed, read := windows.MinTick, windows.MinTick
	cores, err := ed.runner.CommittedCores(ctx, func(d *pipelines.Definition) bool { return d.Name == name })
	if err != nil || (len(cores) == 0 && ed.catalog.Reads(&stored, ed.Topics.DeviceLog)) {
		closed = windows.TickOf(ed.Group.Clocks().Stamp)
	}
	for _, core := range cores {
		for _, at := range core.Entries(name) {
			closed, read = max(closed, windows.Tick(at.Watermark)), max(read, windows.Tick(at.MaxTs))
		}
	}
	if read = max(read, closed); read > windows.MinTick {
		earlier.read = laterOf(earlier.read, &read)
	}
	for _, q := range t.Plan {
		span := windows.Span{After: *cmp.Or(earlier.rowsAfter, new(windows.MinTick)), Until: closed}
		if len(q.First().Over) > 0 { // each key has its own watermark
			span.Until = max(closed, read-stored.OutOfOrder)
		}
		if q.Window == nil || !q.Window.StartInclusive { // the window that ends at the watermark is still open
			span.Until--
		}
		if q.FollowsWindow() {
			earlier.written[q.Into] = earlier.written[q.Into].Join(span)
		}
	}
	return earlier
}

// studyStamps makes step 1 for a pipeline that is about to be stored.
func (ed *Editor) studyStamps(ctx context.Context, c *pending) {
	stored := ed.catalog.Stored(c.def.Name)
	if stored == c.def && !c.how.Restart {
		return
	}
	c.earlier = new(ed.studyEarlierRuns(ctx, c.def.Name))
	maps.DeleteFunc(c.earlier.written, func(topic string, _ windows.Span) bool { return ed.isUnwritten(ctx, topic) })
	if stored.Name == "" && c.earlier.read != nil && ed.startsWithOldest(&c.def) {
		if course, err := ed.planBackfill(ctx, &c.def, How{FromStart: true}); err == nil {
			c.earlier.rereadsFrom = course.Began
		}
	}
}

// isUnwritten reports whether a topic is known to have never had a record.
func (ed *Editor) isUnwritten(ctx context.Context, topic string) bool {
	ranges, err := ed.Log.Offsets(ctx, topic)
	for _, r := range ranges {
		if r.High > 0 {
			return false
		}
	}
	return err == nil || errors.Is(err, eventlog.ErrNoTopic)
}

// startsWithOldest reports whether a new pipeline gets new cores over topics: see start.go.
func (ed *Editor) startsWithOldest(d *pipelines.Definition) bool {
	t, _ := ed.catalog.Compile(d)           // a definition that does not compile gets no stamps
	others, _, _ := ed.Settings.Pipelines() // no pipeline runs after this error
	return !slices.ContainsFunc(t.SourceTopics(), func(topic string) bool {
		return topic == ed.Topics.DeviceLog || slices.ContainsFunc(others, func(other pipelines.Definition) bool { return ed.catalog.Reads(&other, topic) })
	})
}

// stampEntries makes steps 2 and 3. values are the settings of a transaction, and next is
// [Verdict.Course].
func (ed *Editor) stampEntries(c *pending, values map[string][]byte, next *settings.Course) ([]settings.Entry, error) {
	name, stored := c.def.Name, ed.catalog.Stored(c.def.Name)
	t, _ := ed.catalog.Compile(&c.def) // a definition that does not compile has no queries
	queries, stamps := t.Plan, settings.ParseStamps(values[settings.PipelineStamps+name])
	if (stored == c.def && next == nil) || (!reach.HasLabels(queries) && stamps.Newest == 0) {
		return nil, nil
	}
	before := ed.Settings.Course(name)
	course := before
	if next != nil {
		course = *next
	}
	if c.earlier != nil {
		stamps.Written, stamps.Read, stamps.RowsAfter = c.earlier.written, c.earlier.read, c.earlier.rowsAfter
	}
	now := ed.Group.Clocks().Stamp
	stamps.Advance(now)
	old := stamps.Of(before.Current.Number)
	missed := ed.missedBy(c, &course, stamps.Read)
	if stored.Name == "" || (c.how.backfills() && next != nil) {
		stamps.RowsAfter = firstRows(&c.def, queries, &course, now)
	}
	run := settings.StampedRun{Number: course.Current.Number}
	oldIDs := ed.queryIDs(before.Current.Of(stored))
	for i, id := range ed.queryIDs(course.Current.Of(c.def)) {
		var stamp rowid.Stamp
		switch kept := slices.Index(oldIDs, id); {
		case kept < 0 && course.Deciding != 0:
			stamp = editedStamp(stamps.Newest, old)
		case kept < 0:
			stamp = rowid.Stamp{Version: stamps.Newest, Missed: missed, Rewrites: stamps.Written[queries[i].Into]}
		case kept < len(old):
			stamp = old[kept]
		}
		run.Queries = append(run.Queries, stamp)
	}
	stamps.Add(run, append(before.Previous, before.Current)[0].Number)
	e, err := stamps.Entry(name)
	return []settings.Entry{e}, err
}

// editedStamp returns the stamp of a query that takes over from the queries with the old stamps. It reads
// their input again and repeats none of their rows, so it misses and rewrites only what they did.
func editedStamp(version uint64, old []rowid.Stamp) rowid.Stamp {
	stamp := rowid.Stamp{Version: version}
	for _, o := range old {
		stamp.Missed, stamp.Rewrites = laterOf(stamp.Missed, o.Missed), stamp.Rewrites.Join(o.Rewrites)
	}
	return stamp
}

// missedBy returns [rowid.Stamp.Missed] for the queries that a change starts without an edit.
func (ed *Editor) missedBy(c *pending, course *settings.Course, read *windows.Tick) *windows.Tick {
	switch {
	case read == nil:
		return nil
	case c.how.backfills():
		return course.Began
	case c.earlier != nil && c.earlier.rereadsFrom != nil:
		return c.earlier.rereadsFrom
	case ed.catalog.Reads(&c.def, ed.Topics.DeviceLog):
		return laterOf(read, new(windows.TickOf(ed.Group.Clocks().Stamp)))
	}
	return read
}

// queryIDs returns a text for each query of a run. A query keeps its state if the next run has the same text.
func (ed *Editor) queryIDs(d pipelines.Definition) (ids []string) {
	t, _ := ed.catalog.Compile(&d) // a definition that does not compile has no queries
	for _, parts := range pipelines.QueryIDs(&d, t.Plan) {
		ids = append(ids, strings.Join(parts, " "))
	}
	return ids
}

// firstRows returns [settings.Stamps.RowsAfter] for a pipeline that was started at a time.
func firstRows(d *pipelines.Definition, queries []*sql.Query, course *settings.Course, started time.Time) *windows.Tick {
	readsTopic := slices.ContainsFunc(sql.Leaves(queries), func(q *sql.Query) bool { return !q.FromDevices })
	switch {
	case course.From != nil:
		return new(*course.From - 1)
	case readsTopic || started.IsZero() || !course.Backfilled.IsZero():
		return nil
	}
	return new(windows.TickOf(started) - d.Late - reach.LongestGrace(queries) - 1)
}

// deletedStamps returns the settings that keep the stamps of a pipeline beyond its deletion.
func (ed *Editor) deletedStamps(name string, earlier earlierRuns, values map[string][]byte) ([]settings.Entry, error) {
	stamps := settings.ParseStamps(values[settings.PipelineStamps+name])
	if earlier.read == nil {
		if stamps.Newest == 0 {
			return nil, nil
		}
		return []settings.Entry{{Key: settings.PipelineStamps + name}}, nil
	}
	stamps.Written, stamps.Read = earlier.written, earlier.read
	stamps.Advance(ed.Group.Clocks().Stamp)
	e, err := stamps.Entry(name)
	var deleted []string
	for key := range values {
		if other, ok := strings.CutPrefix(key, settings.PipelineStamps); ok && other != name && values[settings.Pipeline+other] == nil {
			deleted = append(deleted, key)
		}
	}
	if len(deleted) < maxDeletedStamps {
		return []settings.Entry{e}, err
	}
	oldest := slices.MinFunc(deleted, func(a, b string) int { return cmp.Compare(ed.Settings.Written(a), ed.Settings.Written(b)) })
	return []settings.Entry{e, {Key: oldest}}, err
}

// laterOf returns the later of two times, each of which may be nil.
func laterOf(a, b *windows.Tick) *windows.Tick {
	if a == nil || (b != nil && *b > *a) {
		return b
	}
	return a
}
