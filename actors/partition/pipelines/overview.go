package pipelines

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// PartitionTime is what the core of one partition of a source says of a pipeline.
type PartitionTime struct {
	Source    string
	Partition int32
	Lag       int64
	Time
}

// StepWindows are the windows of one step over all partitions.
type StepWindows struct {
	Name       string // its output; of a step that another one reads, with its place
	Query      *sql.Query
	Partitions int // that have told
	Windows    []Window
}

// Window is one window over all partitions.
type Window struct {
	Start, End windows.Tick
	Closed     bool // in all of them
	Records    int64
	Keys       int64 // groups; -1: they were not counted
	Rows       int64 // that it has given so far
}

// Bounds of what is shown.
const (
	shownClosed  = 30
	shownSamples = samplesASecond
)

// Overview adds up what the cores of a pipeline with these queries have said.
//
// A window has closed when all partitions have passed it. Those of which a core can't say any
// more what they gave are left out. Where groups have records in several partitions, records
// that were not handed on yet are added to the windows that they will be in; how many further
// groups they bring is not known, so that such a window has no number of keys until it has
// got all.
func Overview(queries []*sql.Query, cores []PartitionTime) []StepWindows {
	var out []StepWindows
	for i, q := range queries {
		if q.Part() > 0 {
			continue // the first part of a union has the windows of all
		}
		chain := q.Nodes()
		for place, q := range chain {
			if q.Window == nil || q.Operator != nil || q.Part() > 0 {
				continue
			}
			s := stepSum{window: q.Window, mark: windows.Unset, since: windows.Unset, all: map[windows.Tick]*Window{}}
			if len(out) < maxSteps {
				name := queries[i].Into
				if place < len(chain)-1 {
					name = fmt.Sprintf("%s, step %d", name, place+1)
				}
				out = append(out, StepWindows{Name: name, Query: q, Partitions: s.add(Step{i, place}, cores), Windows: s.list()})
			}
		}
	}
	return out
}

// maxSteps bounds the steps of an overview.
const maxSteps = 64

// stepSum adds up the windows of a step.
type stepSum struct {
	window *windows.Window
	mark   windows.Tick // what ends before it has closed everywhere
	since  windows.Tick // windows that end before it and have closed are not known everywhere
	all    map[windows.Tick]*Window
}

// add returns how many cores have the step.
func (s *stepSum) add(step Step, cores []PartitionTime) (partitions int) {
	heard := map[int32]windows.Tick{} // by who sends, by all that merge
	behind := false
	for c := range cores {
		for i := range cores[c].Steps {
			t := &cores[c].Steps[i]
			if t.Step != step || t.Sends {
				continue
			}
			partitions++
			for i, w := range t.Heard {
				if old, ok := heard[int32(i)]; !ok || w < old {
					heard[int32(i)] = w
				}
			}
			if t.Watermark == windows.Unset {
				behind = behind || cores[c].Lag > 0
			} else if s.mark == windows.Unset || t.Watermark < s.mark {
				s.mark = t.Watermark
			}
			s.since = max(s.since, t.Since)
			for _, w := range t.Open {
				s.put(w.Last, w.Records, w.Keys, 0)
			}
			for _, w := range t.Closed {
				s.put(w.Last, w.Records, w.Keys, w.Rows)
			}
		}
	}
	if behind {
		s.mark = windows.Unset
	}
	for c := range cores {
		for i := range cores[c].Steps {
			t := &cores[c].Steps[i]
			if t.Step != step || !t.Sends {
				continue
			}
			for _, w := range t.Open {
				s.hold(w.Last, w.Records)
			}
			passed, ok := heard[t.From]
			for _, w := range t.Closed {
				if !ok || passed <= w.Last { // it is on its way
					s.hold(w.Last, w.Records)
				}
			}
		}
	}
	return partitions
}

func (s *stepSum) put(last windows.Tick, records, keys, rows int64) {
	w := s.all[last]
	if w == nil {
		end := last
		if s.window.StartInclusive {
			end++
		}
		w = &Window{Start: s.window.Start(end), End: end}
		s.all[last] = w
	}
	w.Records, w.Rows = w.Records+records, w.Rows+rows
	if w.Keys < 0 || keys < 0 {
		w.Keys = -1
	} else {
		w.Keys += keys
	}
}

// hold adds the records of a slice that was not handed on to the open windows with it.
func (s *stepSum) hold(slice windows.Tick, records int64) {
	from := slice
	if s.mark != windows.Unset {
		from = max(from, s.mark)
	}
	after := windows.Tick(0)
	if s.window.StartInclusive {
		after = 1
	}
	last := s.window.FirstEnd(from) - after
	for n := 0; n < MaxOpen && s.window.Start(last+after)-after < slice; n++ {
		s.put(last, records, -1, 0)
		last = s.window.FirstEnd(last+1) - after
	}
}

// list returns the newest closed and the earliest open windows by their end.
func (s *stepSum) list() []Window {
	var open, closed []Window
	for _, last := range slices.Sorted(maps.Keys(s.all)) {
		w := s.all[last]
		w.Closed = s.mark != windows.Unset && last < s.mark
		switch {
		case last < s.since:
		case w.Closed:
			closed = append(closed, *w)
		case len(open) < MaxOpen:
			open = append(open, *w)
		}
	}
	return append(closed[max(0, len(closed)-shownClosed):], open...)
}

// Samples returns the newest samples of all cores by their arrival.
func Samples(cores []PartitionTime) []Sample {
	var all []Sample
	for i := range cores {
		all = append(all, cores[i].Samples...)
	}
	slices.SortStableFunc(all, func(a, b Sample) int {
		return cmp.Or(cmp.Compare(a.Arrival, b.Arrival), cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Offset, b.Offset))
	})
	return all[max(0, len(all)-shownSamples):]
}
