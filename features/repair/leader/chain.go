package leader

import (
	"context"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/features/repair/graph"
	"github.com/gemello/gemello/features/repair/schedule"
	"github.com/gemello/gemello/features/repair/tables"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

// What the workers of a chain do for each other. All methods require the lock, except for those with a context.

// tablesOf returns the tables of the pipelines that write a topic, or have written it.
func (t *term) tablesOf(topic string) (found []*tables.Table) {
	for _, w := range t.workers {
		if table := w.ledger.Table(topic); table != nil {
			found = append(found, table)
		}
	}
	return found
}

// sourceTables returns the tables that the worker's pipeline reads, also through pipelines without windows.
func (w *worker) sourceTables() (found []*tables.Table) {
	var topics []string
	for _, own := range w.ledger.Tables {
		if own.Output != nil {
			topics = append(topics, own.Output.Sources()...)
		}
	}

	for i := 0; i < len(topics); i++ { // the list grows, but has each topic once
		found = append(found, w.tablesOf(topics[i])...)
		for _, writer := range w.known.Graph().Writers(topics[i]) {
			if !writer.Windowed {
				topics = append(topics, slices.DeleteFunc(writer.Sources(), func(topic string) bool { return slices.Contains(topics, topic) })...)
			}
		}
	}
	return found
}

// missingRows returns [recompute.Options.Missing] and [recompute.Options.Unlisted].
func (w *worker) missingRows() (missing map[string]doubts.Set, unlisted []string) {
	missing = map[string]doubts.Set{}
	for _, own := range w.ledger.Tables {
		if own.Output == nil {
			continue
		}

		for _, topic := range own.Output.Sources() {
			missing[topic] = append(missing[topic], w.missingInput(own.Output, topic, map[*graph.Output]bool{})...)
			if !w.listsItsLosses(topic) {
				unlisted = append(unlisted, topic)
			}
		}
	}
	return missing, unlisted
}

// missingInput returns the event times of the rows that an output lacks in one of its sources.
func (t *term) missingInput(o *graph.Output, topic string, seen map[*graph.Output]bool) (events doubts.Set) {
	for _, source := range t.tablesOf(topic) {
		events = append(events, o.Events(topic, source.Layout, source.Entries.Where(doubts.Entry.LacksRows))...)
	}

	// A pipeline without windows lacks the rows that its own sources lack.
	for _, writer := range t.known.Graph().Writers(topic) {
		if writer.Windowed || seen[writer] {
			continue
		}
		seen[writer] = true

		for _, earlier := range writer.Sources() {
			rows := t.missingInput(writer, earlier, seen).Changed(func(e *doubts.Entry) { e.Ends = writer.Affected(e.Ends) })
			events = append(events, o.Events(topic, writer.Layout, rows)...)
		}
	}
	return events
}

// listsItsLosses reports whether the tables of a topic know all rows that it has lost with an earlier topic.
func (t *term) listsItsLosses(topic string) bool {
	known := t.tablesOf(topic)
	isUnknown := func(o *graph.Output) bool {
		return !o.Windowed || !slices.ContainsFunc(known, func(table *tables.Table) bool { return table.Output == o })
	}
	return len(known) > 0 && !slices.ContainsFunc(t.known.Graph().Writers(topic), isUnknown)
}

// holesIn returns the rows that restores by an earlier release have taken from a topic.
func (t *term) holesIn(topic string) (holes []settings.Hole) {
	for _, stamps := range t.known.Stamps() {
		for _, hole := range stamps.Holes {
			if hole.Topic == topic {
				holes = append(holes, hole)
			}
		}
	}
	return holes
}

// requestChain gives a remedy to the pipelines further down the chain, and returns those that have taken it.
func (w *worker) requestChain(r pipelineapi.Repair) (names []string) {
	for _, name := range w.known.Graph().Chain(w.name) {
		if w.known.Graph().Pipeline(name).Plan == nil { // its table says what to do
			continue
		}

		reader := w.worker(name)
		if reader != nil && reader.plan != nil && reader.ledger.Request(reader.plan, r) == nil {
			reader.changed = true
			pause.Wake(reader.wake)
			names = append(names, name)
		}
	}
	return names
}

// awaitsChain reports whether a request has yet to end in a pipeline before the worker's.
func (w *worker) awaitsChain(r *schedule.Request) bool {
	g := w.known.Graph()
	for name, other := range w.workers {
		runsToo := slices.ContainsFunc(other.ledger.Running(), func(o *schedule.Request) bool { return o.ID == r.ID })
		if other == w || !runsToo {
			continue
		}

		// In a circle of pipelines, none is before another.
		if isBefore := slices.Contains(g.Chain(name), w.name) && !slices.Contains(g.Chain(w.name), name); isBefore {
			return true
		}
	}
	return false
}

// passOn tells the readers of a table about rows that a piece has written. cured are those that had been incomplete.
//
// A reader with the setting repair marks corrected rows itself, but a remedy does not wait for that. A reader without
// the setting promises nothing about corrections, except that its lost input stays in doubt.
func (w *worker) passOn(source *tables.Table, repair tables.Repair, written, cured doubts.Set) {
	for _, o := range w.known.Graph().Readers(source.Topic) {
		follows := o.Pipeline.Repair > 0
		changed, cause := cured, reasons.SourceRefilled
		if getsRemedy := repair == tables.Remedy && o.Pipeline.Plan != nil; getsRemedy {
			changed, cause = written, reasons.SourceCorrected
		} else if follows {
			w.expectMarks(source, o, written)
			continue
		}

		if len(changed) == 0 {
			continue
		}
		reader := w.worker(o.Pipeline.Name)
		if reader == nil || reader.deleted {
			continue
		}

		ends, table := o.Derive(source.Topic, source.Layout, changed), reader.tableFor(o)
		if follows {
			table.Reopen(ends, windows.TickOf(w.now()))
			reader.enqueue(ends)
		} else {
			table.Add(ends, reasons.Reason{Code: cause}, windows.TickOf(w.now()))
		}
		reader.changed = true
		pause.Wake(reader.wake)
	}
}

// hasAcceptingReader reports whether a pipeline further down the chain has accepted windows.
func (w *worker) hasAcceptingReader() bool {
	hasAccepted := func(t *tables.Table) bool { return slices.ContainsFunc(t.Entries, doubts.Entry.IsAccepted) }
	return slices.ContainsFunc(w.known.Graph().Chain(w.name), func(name string) bool {
		reader := w.workers[name]
		return reader != nil && slices.ContainsFunc(reader.ledger.Tables, hasAccepted)
	})
}

// inheritedBy returns the windows of a table that are in doubt because of a pipeline further up the chain.
func (s *Service) inheritedBy(ctx context.Context, t *tables.Table) (inherited doubts.Set, _ error) {
	if err := s.o.Doubts.CatchUp(ctx); err != nil {
		return nil, err
	}

	all, err := s.o.Doubts.Of(ctx, t.Topic)
	for _, w := range all.Writers {
		if w.Pipeline == t.Pipeline {
			inherited = w.Entries.Where(func(e doubts.Entry) bool { return e.Pipeline != t.Pipeline && e.IsOpen() && e.State != doubts.Pending })
		}
	}
	return inherited, err
}

// accept ends the warnings about the worker's tables, and returns the number of their ranges.
func (w *worker) accept(inherited map[string]doubts.Set, now time.Time) (ranges int) {
	if w.plan == nil { // the pending windows are never going to be repaired
		w.ledger.GiveUpQueue(now)
	}

	for _, t := range w.ledger.Tables {
		accepted := t.Accept(inherited[t.Topic], windows.TickOf(now))
		ranges += len(accepted)
		w.acceptLosses(t, accepted, map[*tables.Table]bool{t: true})
	}
	return ranges
}

// acceptLosses accepts, further down the chain, what the accepted windows of a table have caused there.
func (t *term) acceptLosses(source *tables.Table, accepted doubts.Set, seen map[*tables.Table]bool) {
	isCaused := func(e doubts.Entry) bool {
		hasLostInput := e.State == doubts.Incomplete || e.Obstacle.Code == reasons.NeedsRefill || e.Obstacle.Code == reasons.IncompleteInput
		return e.IsOpen() && hasLostInput
	}

	for _, o := range t.known.Graph().Readers(source.Topic) {
		reader := t.workers[o.Pipeline.Name]
		if reader == nil {
			continue
		}
		table := reader.ledger.Table(o.Topic)
		if table == nil || seen[table] {
			continue
		}
		seen[table] = true

		affected := o.Derive(source.Topic, source.Layout, accepted)
		table.AcceptOnly(table.Entries.Where(isCaused).Common(affected), windows.TickOf(t.now()))
		reader.changed = true
		t.acceptLosses(table, affected, seen)
	}
}

// expectMarks makes the windows of a reader pending in the commit that ends the doubt about their source's rows. They
// would otherwise pass for final until the reader has marked those rows, which it does however old they are.
func (w *worker) expectMarks(source *tables.Table, o *graph.Output, written doubts.Set) {
	written = written.OnGrid(source.Grid())
	if len(written) == 0 || !o.Windowed {
		return
	}

	reader := w.worker(o.Pipeline.Name)
	if reader == nil || reader.plan == nil {
		return
	}
	reader.enqueue(o.Derive(source.Topic, source.Layout, written))
	reader.changed = true

	// The marks normally wake the reader first, so that one repair serves both.
	time.AfterFunc(marksTimeout, func() { pause.Wake(reader.wake) })
}
