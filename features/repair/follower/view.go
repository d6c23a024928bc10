package follower

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/features/repair/graph"
	"github.com/gemello/gemello/features/repair/schedule"
	"github.com/gemello/gemello/features/repair/tables"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
	"github.com/gemello/gemello/windows/rowid"
)

// view has the doubtful windows of all topics, for one state of the records and the settings. It is immutable.
type view struct {
	settings uint64 // their version
	writers  map[string][]doubts.Writer
}

// record is a stored table or ledger, or has marks. It is decoded when a view first needs it.
type record struct {
	value   []byte
	decoded bool
	table   *tables.Table
	pending doubts.Set
	pinned  schedule.Set
	marks   marks.Dated
}

// current returns the view, which it makes again after a change.
func (f *Follower) current() *view {
	version := f.o.Settings.Version()

	f.mu.Lock()
	defer f.mu.Unlock()
	if f.view == nil || f.view.settings != version {
		f.view = &view{settings: version, writers: f.combine()}
	}
	return f.view
}

// decode requires the lock.
func (f *Follower) decode(key string, r *record) {
	if r.decoded {
		return
	}
	r.decoded = true

	var err error
	if strings.HasPrefix(key, tables.KeyPrefix) {
		r.table, err = tables.Decode(r.value)
	} else if strings.HasPrefix(key, marks.KeyPrefix) {
		r.marks.Marks, err = marks.Decode(r.value)
	} else if ledger, failure := schedule.Decode(r.value); failure == nil {
		r.pending, r.pinned = ledger.Queue(), ledger.Pinned
	} else {
		err = failure
	}

	if err != nil {
		f.o.Logger.Warn("cannot read a record about doubtful windows, so queries on this node lack its warnings", "key", key, "err", err)
	}
}

// writerKey identifies the rows of one pipeline in one topic.
type writerKey struct{ pipeline, topic string }

// combine returns the writers of each topic. It requires the lock.
func (f *Follower) combine() map[string][]doubts.Writer {
	stored, pending := map[writerKey]*tables.Table{}, map[string]doubts.Set{}
	unmerged := f.o.Unmarked()
	for key, r := range f.records {
		f.decode(key, r)
		if r.table != nil {
			stored[writerKey{r.table.Pipeline, r.table.Topic}] = r.table
		} else if len(r.pending) > 0 {
			pending[strings.TrimPrefix(key, schedule.KeyPrefix)] = r.pending
		} else if len(r.marks.Marks) > 0 {
			unmerged = append(unmerged, r.marks)
		}
	}

	g, stamps := f.known.Graph(), f.known.Stamps()
	addUnmerged(pending, g, unmerged)
	addUnstored(stored, g, stamps, pending)

	own := map[string][]doubts.Writer{}
	byName := func(a, b writerKey) int { return cmp.Compare(a.pipeline, b.pipeline) }
	for _, key := range slices.SortedFunc(maps.Keys(stored), byName) {
		w := writerOf(stored[key], g.Pipeline(key.pipeline), cmp.Or(stamps[key.pipeline], &settings.Stamps{}), pending[key.pipeline])
		if len(w.Entries) > 0 {
			own[key.topic] = append(own[key.topic], w)
		}
	}

	if len(own) == 0 {
		return nil
	}
	return g.Spread(own)
}

// addUnstored adds an empty table for each output that has notes or pending windows, but no record yet.
func addUnstored(stored map[writerKey]*tables.Table, g *graph.Graph, stamps map[string]*settings.Stamps, pending map[string]doubts.Set) {
	for _, name := range g.Names() {
		hasNotes := stamps[name] != nil && len(stamps[name].Notes) > 0
		if !hasNotes && pending[name] == nil {
			continue
		}

		for _, o := range g.Pipeline(name).Outputs {
			if key := (writerKey{name, o.Topic}); o.Windowed && stored[key] == nil {
				stored[key] = tables.New(o)
			}
		}
	}
}

// writerOf returns the own doubtful windows of a table. The pipeline is nil if it has been deleted.
func writerOf(t *tables.Table, p *graph.Pipeline, stamps *settings.Stamps, pending doubts.Set) doubts.Writer {
	w := doubts.Writer{Layout: t.Layout, Pipeline: t.Pipeline, Label: rowid.Hash(t.Pipeline)}
	output := p.Output(t.Topic)

	entries := slices.Clone(t.Entries)
	for _, n := range stamps.NotesAfter(t.Topic, t.Noted) {
		entries = append(entries, tables.Untaken(n, min(t.Begin, stamps.Begin(t.Topic))))
	}
	if output != nil || p == nil { // an edit has moved the pending windows to the present topics
		entries = append(entries, pending...)
	}

	var grid doubts.Grid = doubts.AnyTime{}
	var obstacle reasons.Code
	switch {
	case output == nil:
		obstacle = reasons.NoPipeline
	case p.Plan == nil:
		obstacle = reasons.Unrepairable
	default:
		grid = output
	}

	w.Entries = doubts.Set(nil).With(grid, entries.Changed(func(e *doubts.Entry) {
		e.Pipeline = t.Pipeline
		if output != nil && !tables.HasOtherEnds(e.Cause.Code) { // cutting can leave an entry until just before the next end
			e.Ends = output.Trim(e.Ends)

			// An entry can also begin long before its first end, and would then warn while that window is still open.
			if e.Ends.After > 0 {
				e.Ends.After = output.NextEnd(e.Ends.After) - 1
			}
		}
		if obstacle != "" && e.IsOpen() { // no repair is going to come
			if e.State == doubts.Pending {
				e.State = doubts.Outdated
			}
			e.Obstacle = reasons.Reason{Code: obstacle}
		}
	})...)
	return w
}
