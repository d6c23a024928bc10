package streams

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
func (rn *Runner) studyEarlierRuns(ctx context.Context, name string) earlierRuns {
	stamps := settings.ParseStamps(rn.Settings.Get(settings.PipelineStamps + name))
	earlier := earlierRuns{written: map[string]windows.Span{}, read: stamps.Read, rowsAfter: stamps.RowsAfter}
	maps.Copy(earlier.written, stamps.Written)
	stored := rn.storedPipeline(name)
	t, err := rn.topicsOf(&stored)
	if err != nil || !hasLabels(t.plans[0]) {
		return earlier
	}
	if stamps.Newest == 0 { // an earlier release has stored the pipeline
		course := rn.Settings.Course(name)
		earlier.rowsAfter = firstRows(&stored, t.plans[0], &course, rn.Settings.ChangedAt(settings.PipelineStart+name))
	}
	closed, read := windows.MinTick, windows.MinTick
	cores, err := rn.committedCores(ctx, func(d *pipelines.Definition) bool { return d.Name == name })
	if err != nil || (len(cores) == 0 && rn.reads(&stored, rn.topics.DeviceLog)) {
		closed = windows.TickOf(rn.Group.Clocks().Stamp)
	}
	for _, core := range cores {
		for _, at := range core.entries(name) {
			closed, read = max(closed, windows.Tick(at.Watermark)), max(read, windows.Tick(at.MaxTs))
		}
	}
	if read = max(read, closed); read > windows.MinTick {
		earlier.read = laterOf(earlier.read, &read)
	}
	for _, q := range t.plans[0] {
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
func (rn *Runner) studyStamps(ctx context.Context, c *change) {
	stored := rn.storedPipeline(c.def.Name)
	if stored == c.def && !c.how.Restart {
		return
	}
	c.earlier = new(rn.studyEarlierRuns(ctx, c.def.Name))
	maps.DeleteFunc(c.earlier.written, func(topic string, _ windows.Span) bool { return rn.isUnwritten(ctx, topic) })
	if stored.Name == "" && c.earlier.read != nil && rn.startsWithOldest(&c.def) {
		if course, err := rn.planBackfill(ctx, &c.def, How{FromStart: true}); err == nil {
			c.earlier.rereadsFrom = course.Began
		}
	}
}

// isUnwritten reports whether a topic is known to have never had a record.
func (rn *Runner) isUnwritten(ctx context.Context, topic string) bool {
	ranges, err := rn.log.Offsets(ctx, topic)
	for _, r := range ranges {
		if r.High > 0 {
			return false
		}
	}
	return err == nil || errors.Is(err, eventlog.ErrNoTopic)
}

// startsWithOldest reports whether a new pipeline gets new cores over topics: see start.go.
func (rn *Runner) startsWithOldest(d *pipelines.Definition) bool {
	t, _ := rn.topicsOf(d)                  // a definition that does not compile gets no stamps
	others, _, _ := rn.Settings.Pipelines() // no pipeline runs after this error
	return !slices.ContainsFunc(t.sourceTopics(), func(topic string) bool {
		return topic == rn.topics.DeviceLog || slices.ContainsFunc(others, func(other pipelines.Definition) bool { return rn.reads(&other, topic) })
	})
}

// stampEntries makes steps 2 and 3. values are the settings of a transaction, and courses is what
// courseEntries has returned.
func (rn *Runner) stampEntries(c *change, values map[string][]byte, courses []settings.Entry) ([]settings.Entry, error) {
	name, stored := c.def.Name, rn.storedPipeline(c.def.Name)
	t, _ := rn.topicsOf(&c.def) // a definition that does not compile has no queries
	queries, stamps := t.plans[0], settings.ParseStamps(values[settings.PipelineStamps+name])
	if (stored == c.def && courses == nil) || (!hasLabels(queries) && stamps.Newest == 0) {
		return nil, nil
	}
	before := rn.Settings.Course(name)
	course := before
	for _, e := range courses {
		course, _ = settings.ParseCourse(name, e.Value) // courseEntries has just encoded it
	}
	if c.earlier != nil {
		stamps.Written, stamps.Read, stamps.RowsAfter = c.earlier.written, c.earlier.read, c.earlier.rowsAfter
	}
	now := rn.Group.Clocks().Stamp
	stamps.Advance(now)
	old := stamps.Of(before.Current.Number)
	missed := rn.missedBy(c, &course, stamps.Read)
	if stored.Name == "" || (c.how.backfills() && courses != nil) {
		stamps.RowsAfter = firstRows(&c.def, queries, &course, now)
	}
	run := settings.StampedRun{Number: course.Current.Number}
	oldIDs := rn.queryIDs(before.Current.Of(stored))
	for i, id := range rn.queryIDs(course.Current.Of(c.def)) {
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
func (rn *Runner) missedBy(c *change, course *settings.Course, read *windows.Tick) *windows.Tick {
	switch {
	case read == nil:
		return nil
	case c.how.backfills():
		return course.Began
	case c.earlier != nil && c.earlier.rereadsFrom != nil:
		return c.earlier.rereadsFrom
	case rn.reads(&c.def, rn.topics.DeviceLog):
		return laterOf(read, new(windows.TickOf(rn.Group.Clocks().Stamp)))
	}
	return read
}

// queryIDs returns a text for each query of a run. A query keeps its state if the next run has the same text.
func (rn *Runner) queryIDs(d pipelines.Definition) (ids []string) {
	t, _ := rn.topicsOf(&d) // a definition that does not compile has no queries
	for _, parts := range pipelines.QueryIDs(&d, t.plans[0]) {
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
	return new(windows.TickOf(started) - d.Late - longestGrace(queries) - 1)
}

// deletedStamps returns the settings that keep the stamps of a pipeline beyond its deletion.
func (rn *Runner) deletedStamps(name string, earlier earlierRuns, values map[string][]byte) ([]settings.Entry, error) {
	stamps := settings.ParseStamps(values[settings.PipelineStamps+name])
	if earlier.read == nil {
		if stamps.Newest == 0 {
			return nil, nil
		}
		return []settings.Entry{{Key: settings.PipelineStamps + name}}, nil
	}
	stamps.Written, stamps.Read = earlier.written, earlier.read
	stamps.Advance(rn.Group.Clocks().Stamp)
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
	oldest := slices.MinFunc(deleted, func(a, b string) int { return cmp.Compare(rn.Settings.Written(a), rn.Settings.Written(b)) })
	return []settings.Entry{e, {Key: oldest}}, err
}

// RestoredStamps returns the stamps of a restored pipeline, given their value in the backup. That value and
// the pipeline's restored position may be nil.
func RestoredStamps(d *pipelines.Definition, value []byte, at *BackupPosition, now time.Time) ([]settings.Entry, error) {
	queries, _ := pipelines.Compile(d, true) // a pipeline that does not compile writes nothing
	if !hasLabels(queries) {
		return nil, nil
	}
	stamps := settings.ParseStamps(value)
	stamps.Advance(now)
	run := settings.StampedRun{Queries: make([]rowid.Stamp, len(queries))}
	if n := len(stamps.Runs); n > 0 {
		copy(run.Queries, stamps.Runs[n-1].Queries)
	}
	for i, q := range queries {
		// No restore keeps the device log, and the earlier hub may have gone on writing until now.
		lost := slices.ContainsFunc(sql.Leaves(q.Parts()), func(leaf *sql.Query) bool { return leaf.FromDevices })
		if lost || (at != nil && at.Course.Current.Partial[i] != windows.Span{}) {
			run.Queries[i] = rowid.Stamp{Missed: new(windows.TickOf(now))}
		}
		run.Queries[i].Version = stamps.Newest
	}
	if at != nil {
		stamps.Holes = append(stamps.Holes, at.holes...)
	}
	stamps.Add(run, 0)
	e, err := stamps.Entry(d.Name)
	return []settings.Entry{e}, err
}

func hasLabels(queries []*sql.Query) bool {
	return slices.ContainsFunc(queries, (*sql.Query).FollowsWindow)
}

// laterOf returns the later of two times, each of which may be nil.
func laterOf(a, b *windows.Tick) *windows.Tick {
	if a == nil || (b != nil && *b > *a) {
		return b
	}
	return a
}
