package past

import (
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/execution"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
	"github.com/gemello/gemello/windows/remark"
	"github.com/gemello/gemello/windows/rowid/newest"
)

// Pipeline is a stored pipeline whose rows can be computed from the past, as if every record had arrived at
// its event time. It is immutable.
//
// Such a replay is a [run] with these differences:
//
//   - The script is compiled as a pipeline's, and may have several outputs.
//   - Each leaf selects records by its own event time, whenever they arrived: see leaf.replay.
//   - Nothing is cut at the edges of the range. The replay reads all that the wanted windows depend on, and
//     drops the rows of other windows.
//   - What a query would report in a warning about its range, the caller gets as a [Doubt] or a loss.
type Pipeline struct {
	Plan    *sql.RepairPlan
	Queries []*sql.Query

	definition pipeline.Definition
	query      *Query
}

// CompilePipeline compiles a definition that the hub has accepted. Its errors include those of [sql.RepairPlanOf].
func CompilePipeline(d pipeline.Definition, schemas payload.Schemas) (*Pipeline, error) {
	d = d.EnsureDefaults()
	queries, err := sql.Compile(d.Query, sql.Options{
		Replay: true, SinglePartition: true, PartitionKey: d.DeviceKey(), Inputs: d.Inputs.Map(), Outputs: d.Outputs.Map(),
		Functions: d.Functions.Map(), References: d.References.Names(), TopicReferences: d.References.OfTopics(),
	})
	if err != nil {
		return nil, err
	}
	plan, err := sql.RepairPlanOf(queries)
	if err != nil {
		return nil, err
	}
	q := &Query{payload: d.Payload(), format: payload.NewFormat(d.Payload()).WithSchemas(schemas)}
	if err := q.format.Err(); err != nil {
		return nil, err
	}
	if err := q.setOutputs(queries); err != nil {
		return nil, err
	}
	q.timed, q.lookback = true, nil
	return &Pipeline{Plan: plan, Queries: queries, definition: d, query: q}, nil
}

// Replay says which rows of a [Pipeline] are wanted, and where they go.
type Replay struct {
	// Ends are those of the rows' windows.
	Ends windows.Span
	// Now, unless it is 0, says that the windows may be open. No value is held past that time.
	Now windows.Tick
	// Devices are in ascending order, or nil for all. They require [sql.RepairPlan.PerDevice].
	Devices []string
	// Twins is nil if no sender has a twin.
	Twins history.Twins
	// FrozenAt returns the moment whose twin the reading of a device at an event time sees, in Unix milliseconds,
	// or 0 if the reading sees the twin at its event time. FrozenAt may be nil.
	FrozenAt func(device string, at windows.Tick) int64
	// References has all reference data that the queries join, by the names of [sql.JoinedReferences].
	References map[string]*sql.Table
	// Followed are the topics in which the event time of a row is known to be the end of its window. In any other
	// topic, the replay must read the rows of all later windows too.
	Followed []string
	// Index may be nil.
	Index *TimeIndex

	// Row receives the row of an output that env shows. A failure that it leaves in env.Errors counts as a bad record.
	Row func(output *sql.Query, env *sql.Env) error
	// Doubt is called by any goroutine, but by only one at a time.
	Doubt func(Doubt)
	// Loss receives the losses of each source, some of them only after the last row.
	Loss func(source string, loss history.Loss)
	// Remarks counts the records and values that were not used as they were sent.
	Remarks *remark.Tally
}

// Doubt says that some input could not be processed as the live pipeline would have processed it. The rows that
// depend on that input may be wrong or missing.
type Doubt struct {
	// Leaf has read the input, whose event time is among Times. Without a Leaf, the input is the row of any step.
	Leaf  *sql.Query
	Times windows.Span
	// Device is empty if it is unknown. The text is valid only during the call.
	Device string
	Reason reasons.Code
	// Lasting says that the input is a row that even a repair has left incomplete.
	Lasting bool
}

// replay is what a [run] has in addition if it replays a pipeline.
type replay struct {
	Replay
	definition    *pipeline.Definition
	events        windows.Span   // that the wanted rows depend on
	twinAt        history.TwinAt // nil if the query has no $twin column
	tagNames      []string       // that those columns read
	readsOnlyTags bool
	seed          uint64 // of the functions' random numbers

	runaways atomic.Int32 // calls that have exceeded a limit
	doubting sync.Mutex   // is held while Doubt is called
}

// Replay computes rows of the pipeline. Of the options, only Reader, Tags, Functions, Pace, Warn and the limits of
// workers, memory and disk may be set.
func (p *Pipeline) Replay(ctx context.Context, o Options, wanted Replay) (Stats, error) {
	// A join with a missing table matches nothing, so a repair would withdraw every row.
	for _, name := range sql.JoinedReferences(p.Queries) {
		if wanted.References[name] == nil {
			return Stats{}, fmt.Errorf("the hub has no data for the reference %s; upload its file with gemello pipeline reference set", name)
		}
	}
	query := *p.query
	query.references = wanted.References

	r := &replay{Replay: wanted, definition: &p.definition, seed: execution.Seed(p.definition.Name, p.Queries[0].Source)}
	r.events = p.Plan.Needs(wanted.Ends)
	if r.events.IsEmpty() {
		return Stats{}, nil
	}
	if p.query.ReadsTwin && r.Twins != nil {
		r.planTwins(sql.NewScanner(p.query.leavesOf(history.Devices)...).TwinPaths())
	}
	// This range only keeps HOLD from making rows after the last window.
	o.From, o.To = windows.MinTick.Millis(), wanted.Ends.ToMillis()
	if wanted.Now != 0 {
		o.To = min(o.To, wanted.Now.Millis())
	}
	o.replay, o.SkipDamaged = r, true // a damaged file is among the losses
	o.setDefaults()
	return query.runStage(ctx, o, stageInput{}, nil)
}

// filter returns the records of a source that can have the wanted event times.
func (r *replay) filter(q *Query, source string) history.Filter {
	f, leaves := q.filter(source, windows.Span{}, false), q.leavesOf(source)
	f.Columns |= history.Time | history.Partition | history.Offset
	f.From, f.To = r.firstArrival().Millis(), math.MaxInt64
	if q.payload.Format == pipeline.Sparkplug { // a birth can be of any age
		f.From = 0
	}
	if source != history.Devices { // any producer can have chosen the keys, so they select nothing
		f.Columns |= history.Properties
		if slices.ContainsFunc(leaves, func(l *sql.Query) bool { return l.Timestamp == nil }) {
			f.From = 0 // a table goes by its windows, and the row of any window can have arrived in the range
		}
		return f
	}
	if r.Devices != nil {
		f.Keys = r.Devices
	}
	switch {
	case !slices.ContainsFunc(leaves, func(l *sql.Query) bool { return l.Timestamp != nil }):
		f.To = r.events.ToMillis()
	case !slices.ContainsFunc(leaves, func(l *sql.Query) bool { return !l.TimedByMeasurement() }):
		// The early policy can move a reading back into the range.
		f.Measured = windows.SpanOfMillis(r.events.FromMillis(), (r.events.Last() + arrivalLead).Millis())
	}
	return f
}

// allowsVectors reports whether the columns of a file can tell all that a replay needs to know about the records of a
// leaf. For the pages that do not, see pageReader.needsReplayOfRows.
func (r *replay) allowsVectors(leaf *sql.Query) bool {
	switch {
	case !leaf.FromDevices: // without TIMESTAMP BY, the time of a row depends on its label
		return leaf.Timestamp != nil && r.Devices == nil
	case leaf.ReadsTwin(): // the columns have no earlier versions of twins
		readsOnlyDatedTags := r.twinAt == nil && r.FrozenAt == nil && r.Twins != nil
		return readsOnlyDatedTags && !leaf.TimeReadsTwin()
	}
	return true
}

// early returns how far an event time may be ahead of the time of its record.
func (r *replay) early() windows.Tick {
	if r.definition.Arrival == "read" { // the policy has used a later time, which is not stored
		return windows.MaxSpan
	}
	return r.definition.Early
}

// firstArrival returns the time before which no record can have a wanted event time.
func (r *replay) firstArrival() windows.Tick { return max(r.events.First()-r.early(), 0) }

func (r *replay) doubt(d Doubt) {
	r.doubting.Lock()
	defer r.doubting.Unlock()
	r.Doubt(d)
}

// finishReplay passes on the losses of the snapshots, which have been scanned and are still open, and fills the index.
func (r *run) finishReplay(ctx context.Context, snapshots []*history.Snapshot, parts []*part) error {
	replay, lostFile := r.o.replay, false
	for i, snapshot := range snapshots {
		if slices.ContainsFunc(snapshot.Warnings, func(w warning.Coded) bool { return w.Code == newest.PresumedRevisions }) {
			replay.Remarks.Add(&remark.Event{Kind: remark.PresumedRevision, Text: "an earlier record of " + r.q.Sources[i] + " was left out"})
		}
		if snapshot.Losses == nil {
			continue
		}
		losses, err := snapshot.Losses(ctx)
		if err != nil {
			return err
		}
		for _, loss := range losses {
			replay.Loss(r.q.Sources[i], loss)
			lostFile = lostFile || loss.Reason == reasons.LostFile
		}
	}
	switch damaged := slices.IndexFunc(parts, func(p *part) bool { return p.err != nil }); {
	case damaged >= 0 && !lostFile: // the reader cannot say what the file had
		return parts[damaged].err
	case damaged < 0 && replay.runaways.Load() == 0:
		replay.fillIndex(parts)
	}
	return nil
}

// write takes the row of an output that env shows.
func (r *replay) write(n *node, env *sql.Env) error {
	if !r.Ends.Has(env.Timestamp) {
		return nil
	}
	err := r.Row(n.q, env)
	n.failed(env)
	return err
}
