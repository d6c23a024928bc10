package past

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/execution"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/rowstore"
)

// run is one execution of a query.
//
// # Steps
//
//  1. The parts of all sources are ordered by their earliest arrival time.
//  2. Workers scan the parts. They evaluate the leaves of the query's tree, which read records, and turn
//     each part into runs that are sorted by time. A leaf with a window gives partial aggregates, and
//     any other leaf gives rows: see [leaf].
//  3. The goroutine that called Run adopts the runs in the order of the parts. No record of a later part
//     arrived before that part's MinTime, so this time is the watermark. With TIMESTAMP BY or
//     Options.Measured, any record can have any time, and the watermark waits for the last part, except as
//     limit.go and orderForSeries say.
//  4. The entries before the watermark are merged and given to the rest of the tree: see [graph].
//  5. Rows of the result are emitted at once if they come in order. Otherwise they are sorted too, and
//     emitted up to the watermark, or at the end if the query has ORDER BY.
//
// # Invariants
//
//   - What a worker makes of a part depends on that part alone, and parts are adopted in a fixed order.
//     The rows therefore do not depend on the number of workers or on their speed.
//   - A part counts as a whole or not at all, so a damaged part can be skipped.
//   - Workers are only a few parts ahead, so a slow client slows them down.
//
// Why not feed the cores of pipelines, as a dry run does: a core needs its records in the order of
// arrival, but a file is sorted by device. Every query would have to sort all payloads first, and would
// then parse them on one processor.
type run struct {
	q      *Query
	o      *Options
	shares shares
	start  windows.Tick // of the range: see edges.go
	wanted int64        // rows of the result, including those of OFFSET and one beyond Options.Limit

	stageInput
	skip   int64           // rows that OFFSET has yet to drop
	values []windows.Value // of the row that is being emitted

	cutsOff, streams bool          // see limit.go
	series           []*seriesPlan // by leaf; an element may be nil
	hasOrderedParts  bool          // see orderForSeries
	stretchKeys      int           // the result of keysBeforeTime

	topicClock *sql.Query // nil without Options.Measured; see compileTopicClock
	refresh    *refresh   // nil without a [Memo]

	ctx     context.Context
	stop    context.CancelCauseFunc
	stopped atomic.Bool

	// Shared with the workers.
	blocks blockStore
	twins  twinCache
	births *birthIndex   // nil unless the format is sparkplug
	large  chan struct{} // has an element for each large event that is being processed

	otherTypes func() []string // see findOtherTypes

	records atomic.Int64 // that have been read
	read    atomic.Int64 // Progress.Read

	total   int64 // Progress.Total
	stats   Stats
	skipped map[string]bool // names of damaged files

	seen    seenFields
	unnamed int // metrics of Sparkplug with an unknown alias, in the parts so far
}

// part is a part of a source, and what a worker has made of it.
type part struct {
	history.Part
	info     history.PartInfo
	source   string
	columns  history.Columns
	measured windows.Span  // of the events that are wanted, with Options.Measured
	byWindow bool          // see run.open
	watched  bool          // see two_series.go
	doubts   *doubts.Table // of the source
	imports  history.Imports
	// No sort key of the part comes before lowest, and none after cutoff is wanted. Both may be nil: see limit.go.
	lowest, cutoff []byte

	earliest windows.Tick // of the event times, with run.hasOrderedParts

	done          chan struct{} // closed when the following fields are set
	input, output []*sortedRun
	rejects       rejects
	unnamed       int
	oldest        windows.Tick // see graph.oldest
	openPeriods   windows.Span // see Stats.SoFar
	eventTimes    oldestByHour // nil unless a replay fills its [TimeIndex]
	err           error
	scanned       bool
	ways
}

// recorded returns when the hub got a row of the part. The time of the part's file may be that of a later import.
func (p *part) recorded(row *history.Row) int64 {
	if im := p.imports.Of(row); im != nil {
		return im.Time
	}
	return cmp.Or(p.info.Imported, row.Time)
}

// recordedBetween returns bounds for the results of recorded.
func (p *part) recordedBetween() (first, last int64) {
	if p.info.Imported == 0 {
		return p.info.MinTime, p.info.MaxTime
	}

	first, last = p.info.Imported, p.info.Imported
	for i := range p.imports {
		if im := &p.imports[i]; im.Period.Span().Overlaps(p.info.Arrived()) {
			first, last = min(first, im.Time), max(last, im.Time)
		}
	}
	return first, last
}

// Run runs the query, and returns when all of its goroutines have ended and its scratch file is removed. If
// ctx ends first, Run returns the cause.
func (q *Query) Run(ctx context.Context, o Options) (Stats, error) { return q.runWith(ctx, o, nil) }

func (q *Query) runWith(ctx context.Context, o Options, refresh *refresh) (Stats, error) {
	if q.explained != nil {
		return q.explain(ctx, o)
	}
	o.setDefaults()
	o.now = q.now
	if q.plan.FollowsRange && o.Measured != q.measured {
		return Stats{}, errors.New("internal error: the query was compiled for a range by another time")
	}
	o.ByArrival = o.ByArrival || q.asksForArrival()
	q.warnOfRange(&o)
	if o.explanation != nil && !o.explanation.analyzes {
		return Stats{}, q.listParts(ctx, o)
	}
	defer q.watchDailyGroups(&o)()

	if q.Staged {
		return q.runStages(ctx, o)
	}
	return q.runStage(ctx, o, stageInput{}, refresh)
}

// runStage runs the query of one stage.
func (q *Query) runStage(ctx context.Context, options Options, input stageInput, refresh *refresh) (Stats, error) {
	o, out := &options, q.Outputs[0]
	if slices.Contains(q.Sources, syntax.TwinsSource) { // the twins are those of now, whatever the range
		o.Measured = false
	}
	r := &run{q: q, o: o, shares: sharesOf(o), wanted: out.Top, skip: out.Skip, stageInput: input, skipped: map[string]bool{}}
	r.otherTypes = sync.OnceValue(r.findOtherTypes)
	r.start = max(q.recordTimes(o).First(), windows.MinTick)
	if o.replay != nil { // a pipeline has no TOP
		r.wanted = all
	} else if o.Limit > 0 && o.Limit < r.wanted {
		r.wanted = o.Limit + 1
	}
	if r.wanted > 0 {
		r.wanted += min(r.skip, all-r.wanted)
	}
	r.blocks = blockStore{dir: o.ScratchDir, maxMemory: r.shares.blocks, maxDisk: o.MaxDisk}
	r.twins = twinCache{o: o, senders: map[senderKey][]*senderTwin{}, room: r.shares.twins}
	r.large = make(chan struct{}, r.shares.large)
	r.ctx, r.stop = context.WithCancelCause(ctx)
	defer r.stop(nil)
	context.AfterFunc(r.ctx, func() { r.stopped.Store(true) })

	if err := r.checkFunctions(); err != nil {
		return Stats{}, err
	}
	if o.Measured {
		var err error
		if r.topicClock, err = compileTopicClock(); err != nil {
			return Stats{}, err
		}
	}
	var parts []*part
	var snapshots []*history.Snapshot
	for _, source := range q.Sources {
		f := q.narrowFilter(source, o)
		f.Paged, f.Fields = r.fields(source)
		f.Moment, f.WarnsOnlyOfLosses = r.moment, true
		measured, needed := f.Measured, f.Columns
		if needed&history.Properties == 0 && r.watchesTopics(source) {
			f.Columns |= history.Properties
			f.SampledProperties = true
		}
		if q.payload.Format == pipeline.Sparkplug { // a skipped file could have the birth that holds for a later one
			f.Measured = windows.Span{}
		}
		snapshot, byWindow, err := r.open(source, f)
		if err != nil {
			return Stats{}, err
		}
		defer snapshot.Close()
		snapshots = append(snapshots, snapshot)
		r.stats.ByWindow = r.stats.ByWindow || byWindow
		refresh.opened(source, f, snapshot)
		for _, w := range snapshot.Warnings {
			r.warn(w)
		}
		hasNoTimes := f.From >= f.To && !byWindow
		hasNoKeys := f.Keys != nil && len(f.Keys) == 0
		if r.wanted == 0 || hasNoTimes || hasNoKeys {
			continue
		}
		for _, p := range snapshot.Parts {
			columns := needed
			if p.Info().Open { // for noteOpen
				columns |= history.Properties
			}
			parts = append(parts, &part{
				Part: p, info: p.Info(), source: source, columns: columns, measured: measured, byWindow: byWindow,
				doubts: &snapshot.Doubts, imports: snapshot.Imports, oldest: ending, done: make(chan struct{}),
			})
			r.total += p.Info().Rows
		}
	}
	slices.SortStableFunc(parts, func(a, b *part) int { return cmp.Compare(a.info.MinTime, b.info.MinTime) })
	if r.refresh = refresh; refresh != nil {
		var err error
		if parts, err = refresh.plan(r, parts); err != nil {
			return Stats{}, err
		}
	}
	if o.replay != nil {
		parts = o.replay.selectParts(q, parts)
	}
	r.chooseWatched(parts)
	r.orderParts(parts)
	r.planSeries()
	r.orderForSeries(parts)
	if e := o.explanation; e != nil {
		defer e.note(r, parts)
		if !e.analyzes {
			return Stats{}, nil
		}
	}
	r.warnOfText()
	if q.payload.Format == pipeline.Sparkplug {
		if err := r.collectBirths(parts); err != nil {
			return Stats{}, err
		}
	}
	err := r.execute(parts)
	if err == nil {
		r.warnOfFindings(snapshots)
	}
	if err == nil && o.replay != nil {
		err = r.finishReplay(ctx, snapshots, parts)
	}
	for _, p := range parts {
		r.stats.SoFar = r.stats.SoFar.Join(p.openPeriods)
	}
	r.stats.Records, r.stats.SpilledBytes = r.records.Load(), r.blocks.size
	return r.stats, err
}

// checkFunctions returns an error if a JavaScript function that the query calls cannot be loaded.
func (r *run) checkFunctions() error {
	if code := r.q.payload.Decoder; code != "" && r.o.Functions != nil {
		if err := r.o.Functions.Check(sql.NewDecoder(string(code)), execution.MaxCallTime); err != nil {
			return fmt.Errorf("%w: cannot load the decoder: %w", device.ErrArgument, err)
		}
	}
	for _, out := range r.q.Outputs {
		for _, f := range out.UserFunctions() {
			if r.o.Functions == nil {
				return fmt.Errorf("cannot call the function %s, because the query has no JavaScript engine", &f)
			}
			if err := r.o.Functions.Check(&f, execution.MaxCallTime); err != nil {
				return fmt.Errorf("cannot load the function %s: %w", &f, err)
			}
		}
	}
	return nil
}

func (r *run) warn(w warning.Coded) {
	if r.o.Warn != nil {
		r.o.Warn(w)
	}
}

func (r *run) warnOfFindings(snapshots []*history.Snapshot) {
	for _, s := range snapshots {
		if s.Findings == nil {
			continue
		}
		for _, w := range s.Findings() {
			r.warn(w)
		}
	}
}

// warnOfText reports the compiler's warnings.
func (r *run) warnOfText() {
	var texts []string
	for _, out := range r.q.Outputs {
		for _, n := range out.Nodes() {
			for _, w := range n.Warnings {
				texts = appendNew(texts, w.String())
			}
		}
	}
	for _, text := range texts {
		r.warn(warning.Coded{Code: QueryWarning, Message: text})
	}
}

// emit gives a row to the caller. It returns errEnough after the last row that is wanted.
func (r *run) emit(row []byte) error {
	if r.skip > 0 {
		r.skip--
		return nil
	}
	if r.o.Limit > 0 && r.stats.Rows == r.o.Limit {
		r.stats.Truncated = true
		return errEnough
	}
	if err := r.deliver(row); err != nil {
		return err
	}
	if r.stats.Rows++; r.stats.Rows == r.q.Outputs[0].Top {
		return errEnough
	}
	return nil
}

// deliver gives the caller a row that evaluator.render has written.
func (r *run) deliver(row []byte) (err error) {
	if r.o.Values == nil {
		return r.o.Row(row)
	}
	for r.values = r.values[:0]; len(row) > 0; {
		var v windows.Value
		if v, row, err = rowstore.DecodeValue(row); err != nil {
			return errScratch
		}
		r.values = append(r.values, v)
	}
	return r.o.Values(r.values)
}
