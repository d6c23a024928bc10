package sofar

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/features/repair/graph"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/past/recompute"
	"github.com/gemello/gemello/windows"
)

// computation computes the open rows of one table for one query.
//
// # Steps
//
// These steps are taken for each pipeline that writes the table:
//
//  1. The window that has the present is open. So is the window before it, unless the pipeline has
//     stored its rows. A window that the query rejects anyway is left out: see windows.go.
//  2. The same steps give the open rows of the sources that other pipelines write.
//  3. A repair computes the windows from the sources, with their open rows. It gives the rows that the table lacks.
//  4. What that repair has missed, and the doubts about the sources, become the doubts about the rows: see doubts.go.
//
// # Invariants
//
//   - All snapshots are of one [history.Moment]. So each row is either stored or computed, even if its window closes
//     during the query.
//   - The reader may open any source. The caller filters the rows for its user afterwards.
//
// Why not ask the cores for their open windows: those lack late readings and corrections, are spread over the
// nodes, and would be delayed by each dashboard.
type computation struct {
	*Service
	pastsql.SoFarRequest
	graph   *graph.Graph
	topic   string // that the query reads
	present *history.Present
	moment  *history.Moment

	read     int64 // records
	held     int64 // bytes of rows
	warnings []warning.Coded
}

// table returns the open rows that some outputs have for one topic.
func (c *computation) table(ctx context.Context, writers []*graph.Output, wanted selection) (*openRows, error) {
	open := &openRows{}
	if wanted.wantsOnlyFinal() {
		return open, nil
	}

	for _, o := range writers {
		if err := c.addOutput(ctx, open, o, wanted); err != nil {
			return nil, err
		}
	}
	return open, nil
}

// addOutput takes the four steps.
func (c *computation) addOutput(ctx context.Context, open *openRows, o *graph.Output, wanted selection) error {
	branches, err := c.graph.OpenBranches(o)
	if err != nil { // a folder or a configuration file has changed the chain
		c.warn("%v", err)
		return nil
	}

	piece := recompute.Piece{Open: true, Devices: wanted.devicesOf(o)}
	if piece.Devices != nil && len(piece.Devices) == 0 {
		return nil
	}

	ends := c.openEnds(ctx, o, branches, wanted)
	for _, ofBranch := range ends {
		piece.Ends = piece.Ends.Join(ofBranch)
	}
	if piece.Ends.IsEmpty() {
		return nil
	}
	piece.Skips = func(topic, _ string, _ windows.Span) bool { return topic != o.Topic }

	compiled, err := c.o.Compile(ctx, o.Pipeline.Definition)
	if err != nil { // the hub has got an enrichment that the query reads
		c.warn("%v", err)
		return nil
	}

	in, err := c.inputs(ctx, o, inputOf(o, piece.Ends, piece.Devices))
	if err != nil {
		return err
	}

	outcome, err := c.compute(ctx, compiled, piece, in, func(change recompute.Change) error {
		if !ends[change.Branch].Has(change.End) {
			return nil
		}
		c.held += open.add(&change, c.present.Arrival)
		return nil
	})
	if errors.Is(err, eventlog.ErrNoTopic) { // the stored rows are still worth reading
		c.warn("a topic of the pipeline %q does not exist; 'gemello pipeline list' names it", o.Pipeline.Name)
		return nil
	}
	if err != nil {
		return err
	}

	open.ends = open.ends.Join(piece.Ends)
	return c.addDoubts(ctx, open, o, piece.Ends, in, outcome.Tables[o.Topic])
}

// compute is step 3.
func (c *computation) compute(
	ctx context.Context, p *recompute.Pipeline, piece recompute.Piece, in *inputs, emit func(recompute.Change) error,
) (recompute.Outcome, error) {
	// A longer window, or one with HOLD, can have readings to which a repair has given the present twins.
	frozenAt, err := c.o.Doubts.FrozenAt(ctx, p.Name(), p.Plan, piece.Ends)
	if err != nil {
		return recompute.Outcome{}, err
	}

	place := c.Place()
	defer place.Release()

	o := recompute.Options{Past: place.Options, Twins: place.Twins, FrozenAt: frozenAt, Now: c.present.Now.Time(), Missing: in.missing}
	o.Past.Reader = in
	if stamps := c.o.Doubts.Settings().Stamps()[p.Name()]; stamps != nil {
		o.Stamp = stamps.Newest
	}

	outcome, err := c.o.Compute(p, ctx, piece, o, func(change recompute.Change) error {
		if c.held > o.Past.MaxMemory/2 {
			return recompute.ErrTooLarge
		}
		return emit(change)
	})
	c.read += outcome.Records

	switch {
	case errors.Is(err, recompute.ErrTooLarge):
		err = &past.MemoryError{
			Limit: o.Past.MaxMemory, Needs: "the open windows of " + c.topic,
			Advice: "select some devices, or leave out the open windows with WHERE $end <= now()",
		}
	case err != nil && c.Concealed && ctx.Err() == nil: // the text can name other topics and devices
		err = fmt.Errorf("cannot compute the open windows of %s; an admin's query shows why%.0w", c.topic, err)
	}
	return outcome, err
}

// open opens a source at the computation's moment, with its open rows, which may be nil.
func (c *computation) open(ctx context.Context, source string, f history.Filter, rows *openRows) (*history.Snapshot, error) {
	f.Moment = c.moment
	if rows != nil && !rows.ends.IsEmpty() {
		f.Table.Windows = f.Table.Windows.Join(rows.ends)
	}

	s, err := c.Reader.Open(ctx, source, f)
	if err != nil || rows == nil || len(rows.rows) == 0 {
		return s, err
	}
	s.Parts = append(s.Parts, rows)
	return s, nil
}

// warn says why the table lacks some rows. The text can follow "because".
func (c *computation) warn(format string, args ...any) {
	cause := fmt.Sprintf(format, args...)
	if c.Concealed {
		cause = "the hub cannot compute all open windows; an admin's query shows why"
	}

	w := warning.Coded{Code: history.OpenRows, Message: "the newest rows of " + c.topic + " may be missing or too low, because " + cause}
	if !slices.Contains(c.warnings, w) {
		c.warnings = append(c.warnings, w)
	}
}
