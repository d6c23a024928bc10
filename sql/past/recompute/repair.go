package recompute

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/logrecord"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/rowid"
)

// repair is one run of a piece.
//
// # Steps
//
//  1. A requested piece grows until it covers the rows of earlier queries that it touches: see earlier.go.
//  2. Package past replays the pipeline. The computed rows go into a sorter, and whatever is missing from their
//     input becomes an [obstacle].
//  3. The newest versions of the written rows go into the same sorter.
//  4. A requested piece withdraws the rows of earlier queries.
//  5. The sorter brings the rows of each identity together, and [repair.compare] emits their difference.
//
// # Invariants
//
//   - Nothing is emitted before step 4, because the losses of a source are known only after it has been read.
//   - Rows of earlier queries are withdrawn before rows are added. A database may have one key for both.
//
// Why not look up each computed row in a map of the written rows: a window has a row for each of a million devices.
type repair struct {
	*Pipeline
	ctx   context.Context
	piece Piece
	o     Options
	emit  func(Change) error

	ends    windows.Span // of the rows that are compared
	owned   windows.Span // the part of ends whose rows replace those of earlier queries
	topics  []*topic
	outputs []*output // in the order of Plan.Outputs
	sorter  *past.FieldSorter
	devices map[string]bool // that have rows; nil unless rows of earlier queries are to be withdrawn
	outcome Outcome
	// gapsAfter are the losses that may have had late readings for rows that the piece writes.
	gapsAfter []obstacle

	// Buffers.
	key, body, header, identity, numbers []byte
	group                                []windows.Value
	sorted, decoded, emitted             rowid.Coder
	members                              jsontext.MemberReader
	headers                              []logrecord.Header
}

// topic is a result topic of the pipeline.
type topic struct {
	name     string
	number   int
	outputs  []*output // by rowid.Label.Branch
	surveyed bool      // its outputs have the obstacles that earlier rows cause

	kept, unreplaced, marked, written doubts.Builder // see [Findings]

	// See accepted.go.
	bundles      map[origin]windows.Spans
	devicePlaces map[origin]int
	joined       doubts.Index // the skipped windows whose missing rows may be added
}

// NextEnd implements [doubts.Grid].
func (t *topic) NextEnd(after windows.Tick) windows.Tick {
	next := windows.Never
	for _, out := range t.outputs {
		next = min(next, out.grid.EndFrom(after+1))
	}
	return next
}

// output is one query that writes rows.
type output struct {
	query     *sql.Query
	topic     *topic
	leaves    []*sql.Query
	grid      *windows.Window
	deviceKey int
	labeler   *sql.Labeler
	common    rowid.Label
	obstacles obstacles
}

// Run calls emit for each record that a piece needs. The caller must write the records in that order. An error
// of emit ends the run.
func (p *Pipeline) Run(ctx context.Context, piece Piece, o Options, emit func(Change) error) (_ Outcome, err error) {
	if piece.Devices != nil && p.Plan.PerDevice {
		piece.Devices = slices.Compact(slices.Sorted(slices.Values(piece.Devices)))
	} else {
		piece.Devices = nil
	}

	// The sorter needs an eighth of the memory, and the obstacles and devices need less.
	o.Past.MaxMemory = cmp.Or(o.Past.MaxMemory, past.DefaultMaxMemory) / 5 * 4
	o.Past.MaxDisk = cmp.Or(o.Past.MaxDisk, past.DefaultMaxDisk) / 2

	r := &repair{Pipeline: p, ctx: ctx, piece: piece, o: o, emit: emit, ends: piece.Ends, owned: piece.Ends, sorter: past.NewFieldSorter(ctx, o.Past)}
	defer func() { err = cmp.Or(err, r.sorter.Close()) }()
	for _, q := range p.Plan.Outputs {
		r.addOutput(q)
	}

	for _, step := range []func() error{r.grow, r.compute, r.readWritten, r.withdrawEarlier, r.compareAll} {
		if err := step(); err != nil {
			return r.outcome, markTooLarge(err)
		}
	}

	r.reportUnmet()
	r.outcome.LastEnd = r.owned.Last()
	r.outcome.Counted = r.ends.Last()
	r.outcome.Tables = map[string]Findings{}
	for _, t := range r.topics {
		r.outcome.Tables[t.name] = r.findings(t)
	}
	return r.outcome, nil
}

func markTooLarge(err error) error {
	if memory, ok := errors.AsType[*past.MemoryError](err); ok {
		return fmt.Errorf("%w: it needs too much memory for %s", ErrTooLarge, memory.Needs)
	}
	if _, ok := errors.AsType[*past.DiskError](err); ok {
		return fmt.Errorf("%w: it needs too much disk space for sorting", ErrTooLarge)
	}
	return err
}

func (r *repair) addOutput(q *sql.Query) {
	at := slices.IndexFunc(r.topics, func(t *topic) bool { return t.name == q.Into })
	if at < 0 {
		at = len(r.topics)
		t := &topic{name: q.Into, number: at}
		t.kept.Grid, t.unreplaced.Grid, t.marked.Grid, t.written.Grid = t, t, t, t
		r.topics = append(r.topics, t)
	}

	labeler := sql.NewLabeler(r.definition.Name, r.past.Queries, slices.Index(r.past.Queries, q))
	out := &output{
		query: q, topic: r.topics[at], leaves: sql.Leaves(q.Parts()), grid: q.Grid(), deviceKey: q.DeviceKey(), labeler: labeler, common: labeler.Common(),
		obstacles: obstacles{byDevice: map[string][]obstacle{}, maxDevices: r.maxDevices() / len(r.Plan.Outputs)},
	}
	r.outputs = append(r.outputs, out)
	out.topic.outputs = append(out.topic.outputs, out)
}

// maxDevices is how many devices a run can tell apart where rows are kept. Beyond that, it keeps more rows.
func (r *repair) maxDevices() int { return int(r.o.Past.MaxMemory >> 12) }

// compute is step 2.
func (r *repair) compute() error {
	for _, out := range r.outputs {
		r.noteMissing(out)
	}

	var now windows.Tick
	if r.piece.Open {
		now = windows.TickOf(r.o.Now)
	}

	stats, err := r.past.Replay(r.ctx, r.o.Past, past.Replay{
		Ends: r.ends, Now: now, Devices: r.piece.Devices, Twins: r.o.Twins, Followed: r.o.Followed, Index: r.o.Index,
		FrozenAt: r.o.FrozenAt, References: r.o.References,
		Row: r.addComputed, Doubt: r.noteDoubt, Loss: r.noteLoss, Remarks: &r.outcome.Remarks,
	})
	r.outcome.Records = stats.Records
	return err
}

// wants reports whether the piece includes the rows of a device.
func (r *repair) wants(device string) bool {
	_, listed := slices.BinarySearch(r.piece.Devices, device)
	return listed || r.piece.Devices == nil
}

// isCounted reports whether the request's previous piece has counted the rows with an end.
func (r *repair) isCounted(end windows.Tick) bool {
	return r.piece.Counted != 0 && end <= r.piece.Counted
}

// groupOf returns the values of a row's group, which are valid until the next call. A damaged group has none.
func (r *repair) groupOf(label *rowid.Label) []windows.Value {
	group, err := windows.DecodeTuple(label.Group, r.group)
	if err != nil {
		return nil
	}
	r.group = group
	return group
}

// deviceOf returns the only device that a row of an output depends on, or "".
func (r *repair) deviceOf(out *output, label *rowid.Label) string {
	if out.deviceKey < 0 {
		return ""
	}
	if group := r.groupOf(label); out.deviceKey < len(group) && group[out.deviceKey].Kind() == windows.String {
		return group[out.deviceKey].Str()
	}
	return ""
}
