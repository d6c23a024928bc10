package graph

import (
	"slices"

	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/rowid"
)

// Spread adds to the writers of each topic the windows that depend on a doubtful window further up a chain. own has
// the writers with their own entries, by topic. Spread does not change them.
//
// Those windows are derived for each read, and not stored with the reader. So they end at the moment at which their
// cause ends, and no crash can leave them behind.
func (g *Graph) Spread(own map[string][]doubts.Writer) map[string][]doubts.Writer {
	s := spreading{Graph: g, own: own, all: map[string][]doubts.Writer{}}
	for topic := range own {
		s.writersOf(topic)
	}
	for topic := range g.writers {
		s.writersOf(topic)
	}
	return s.all
}

type spreading struct {
	*Graph
	own, all map[string][]doubts.Writer
}

func (s *spreading) writersOf(topic string) []doubts.Writer {
	if writers, known := s.all[topic]; known {
		return writers
	}
	s.all[topic] = nil // ends a circle of pipelines

	writers := slices.Clone(s.own[topic])
	for _, o := range s.writers[topic] {
		at := slices.IndexFunc(writers, func(w doubts.Writer) bool { return w.Pipeline == o.Pipeline.Name })
		if at < 0 {
			at = len(writers)
			writers = append(writers, doubts.Writer{Layout: o.Layout, Pipeline: o.Pipeline.Name, Label: rowid.Hash(o.Pipeline.Name)})
		}
		s.inherit(&writers[at], o)
	}

	s.all[topic] = writers
	return writers
}

// inherit adds to a writer what follows from the sources of its output.
func (s *spreading) inherit(w *doubts.Writer, o *Output) {
	// Accepted losses are passed on too, because the reader's rows are marked for the same reason.
	matters := func(e doubts.Entry) bool { return e.IsOpen() || e.State == doubts.Incomplete }
	accepted := w.Entries.Where(func(e doubts.Entry) bool { return e.Accepted && !e.IsRewritten() })

	var inherited doubts.Set
	for _, topic := range o.Sources() {
		for _, source := range s.writersOf(topic) {
			w.Delay = max(w.Delay, source.Delay)
			inherited = append(inherited, o.Derive(topic, source.Layout, source.Entries.Where(matters))...)
		}
	}
	if len(inherited) == 0 {
		return
	}

	// The owner can accept the reader's rows alone. That covers only the doubts that were known then, and only the
	// rows that the table had then.
	unaccepted := inherited.Common(w.Entries.Where(doubts.Entry.IsRewritten)).OnGrid(o)
	for _, e := range inherited {
		covering := accepted.Where(func(a doubts.Entry) bool { return a.Since >= e.Since && e.IsOpen() })
		for _, part := range (doubts.Set{e}).Without(covering).OnGrid(o) {
			if part.Ends.After > e.Ends.After { // a query that ends just after the accepted window must not meet the rest
				part.Ends.After = o.NextEnd(part.Ends.After) - 1
			}
			unaccepted = append(unaccepted, part)
		}
	}
	w.Entries = w.Entries.With(o, unaccepted...)
}
