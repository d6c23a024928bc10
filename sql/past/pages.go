package past

import (
	"slices"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past/vectors"
	"github.com/gemello/gemello/windows"
)

// pageReader is what a worker has for the files of one source that have columns for fields. It takes each
// row of a page in the cheapest of three ways:
//
//  1. Package vectors filters and aggregates the row together with its neighbors.
//  2. The compiled query evaluates the row, and the scanner gets the fields from the columns.
//  3. The columns lack a field that the query reads, so the row's payload is parsed, as in any other part.
//
// The way must not show in the answer. So the rows keep their order, and the first way takes only rows whose
// sole effect is on the aggregates. A row that could cause a warning, or that shows for the first time that
// a field exists, takes another way.
type pageReader struct {
	w      *worker
	page   *vectors.Page
	leaves []*leaf
	// envelope has the columns that the second way reads, beside the fields.
	envelope history.Columns
	// timeMember is the path of the member that can be the time of a record, or nil.
	timeMember []string
	fields     []int // all columns of the page

	vectors []*history.Vector // of the fields; empty until a row of the current page needs them
	sampled history.RowSet    // see sampleTopics
	members []windows.Value
	row     history.Row
}

func newPageReader(w *worker, s *sourceReader) *pageReader {
	paths := s.scanner.Paths()
	r := &pageReader{w: w, page: vectors.NewPage(paths), leaves: s.leaves, members: make([]windows.Value, len(paths)), envelope: history.AllColumns}
	for i := range paths {
		r.fields = append(r.fields, i)
	}
	r.page.TwinOf = w.twinInPart
	if s.clock != nil {
		r.timeMember = []string{timeMember}
	}
	// The time of measurement is stored, so it needs neither the readings nor the properties.
	r.envelope &^= history.Body | history.Readings
	readsLabels := w.run.o.replay != nil && !s.devices
	if !readsLabels && !slices.ContainsFunc(s.plans, func(q *sql.Query) bool { return q.NeedsBesideTime()&sql.NeedsProperties != 0 }) {
		r.envelope &^= history.Properties
	}
	for _, l := range s.leaves {
		if !w.run.usesVectors(l.q) {
			continue
		}

		l.vectors = vectors.NewLeaf(l.q, r.page, l.q.NewProbe(w.run.lookups, w.note), l)
		if replay := w.run.o.replay; replay != nil {
			l.vectors.Times = replay.events
			if hasOwnTime := l.q.Timestamp != nil && !l.q.TimedByMeasurement(); hasOwnTime {
				l.vectors.MaxLead = replay.early()
			}
		}

		switch {
		case l.series != nil:
			l.vectors.Project(0, l.takeProjectedIntoSeries)
		case w.run.projectsOnVectors():
			l.vectors.Project(w.run.stretchKeys, l.takeProjected)
		}
	}
	return r
}

// usesVectors reports whether the first way is open to a leaf.
func (r *run) usesVectors(leaf *sql.Query) bool {
	plan := leaf.ColumnPlan()
	switch replay := r.o.replay; {
	case plan == nil, replay != nil && !replay.allowsVectors(leaf):
		return false
	case r.series[slices.Index(r.q.leaves, leaf)] != nil:
		return plan.Outputs != nil
	}

	// Only the rows of a series can say that they are from before the range.
	return leaf.Dedup == nil && r.q.readsBefore(leaf.Source) == 0
}

// pages returns the page reader of the current source.
func (w *worker) pages() *pageReader {
	if w.source.pages == nil {
		w.source.pages = newPageReader(w, w.source)
	}
	return w.source.pages
}

// skipsPart reports whether the result of a subquery shows that no record of the current part can pass WHERE.
func (w *worker) skipsPart() bool {
	if len(w.run.lookups) == 0 || !w.part.info.Paged {
		return false
	}
	times := func(origin sql.Origin) (first, last windows.Tick) { return w.part.times(w.run.isMeasured(origin)) }
	return !slices.ContainsFunc(w.pages().leaves, func(l *leaf) bool { return l.vectors == nil || !l.vectors.Excludes(times) })
}

// read processes a batch that has a page.
func (r *pageReader) read(b *history.Batch) error {
	labeled := r.w.part.info.Labels.Labeled > 0
	r.page.Reset(b.Page)
	r.page.Measured = r.w.run.o.Measured || r.goesByWindow()
	r.page.Labeled, r.page.Periods, r.page.State = labeled, r.w.part.info.Periods, r.w.partState
	for _, l := range r.leaves {
		if l.series != nil {
			l.series.page.loaded = false
		}
	}
	r.vectors = r.vectors[:0]
	single, err := r.selectRows(&b.Selected)
	if err != nil {
		return err
	}
	var unstored history.RowSet
	if !single.IsEmpty() {
		if err := r.page.AddUnstored(&unstored, r.fields...); err != nil {
			return err
		}
	}
	for i := single.Next(0); ; i = single.Next(i + 1) {
		for _, l := range r.leaves {
			if l.vectors != nil {
				if err := l.vectors.Add(i); err != nil {
					return err
				}
			}
		}
		if i == history.MaxPageRows {
			return nil
		}
		if labeled {
			r.w.window, err = r.page.MeasuredAt(i)
			if err != nil {
				return err
			}
		}
		if unstored.Has(i) {
			err = r.parse(i)
		} else {
			err = r.show(i)
		}
		if err != nil {
			return err
		}
	}
}

// goesByWindow reports whether the range has selected the rows of the current part by their windows.
func (r *pageReader) goesByWindow() bool {
	return r.w.part.info.Labels.Labeled > 0 && r.w.part.byWindow
}

// selectRows prepares the vector loops, and returns the selected rows that those loops do not take.
func (r *pageReader) selectRows(selected *history.RowSet) (single history.RowSet, err error) {
	if err := r.page.AddUnstored(&single); err != nil {
		return single, err
	}
	if err := r.sampleTopics(selected, &single); err != nil {
		return single, err
	}
	rows := *selected
	if r.w.run.o.Measured && !r.goesByWindow() { // otherwise, the table has selected the rows
		if err := r.page.KeepMeasured(&rows, r.w.part.measured, r.timeMember, &single); err != nil {
			return single, err
		}
	}
	rows.AndNot(&single)
	own := r.sampled // the single rows among rows
	for _, l := range r.leaves {
		if l.vectors == nil || r.needsReplayOfRows() {
			own = rows
			continue
		}
		if err := r.addRevealing(l, &rows, &own); err != nil {
			return single, err
		}
		if err := l.vectors.Select(&rows, &own); err != nil {
			return single, err
		}
	}
	own.And(&rows)
	single.And(selected)
	single.Or(&own)
	for _, l := range r.leaves {
		if l.vectors != nil {
			if err := l.vectors.Begin(&single); err != nil {
				return single, err
			}
		}
	}
	return single, nil
}

// needsReplayOfRows reports whether a replay must look at each row of the current page.
func (r *pageReader) needsReplayOfRows() bool {
	replay, p := r.w.run.o.replay, r.w.part
	switch labels := &p.info.Labels; {
	case replay == nil:
		return false
	case p.eventTimes != nil: // the replay fills its index
		return true
	case !r.w.source.devices && (labels.Labeled == 0 || !p.isComplete()): // a header can say that a row is incomplete
		return true
	}

	mayBeEarly := windows.Tick(r.page.Bounds(history.LagColumn).MaxInt) > replay.early()
	return mayBeEarly
}

// addRevealing adds to single those of some rows that [seenFields] must look at for a leaf.
func (r *pageReader) addRevealing(l *leaf, rows, single *history.RowSet) error {
	// A worker may skip any row, and a leaf skips those that only its DEDUPLICATE BY or another leaf needs.
	plans := r.w.run.q
	maySkip := r.w.oldestFirst || plans.readsBefore(l.q.Source) > plans.lookback[l.q]

	addFirst := func(set *history.RowSet) {
		if maySkip {
			single.Or(set)
		} else if first := set.Next(0); first < history.MaxPageRows {
			single.Add(first)
		}
	}
	if r.w.run.o.replay != nil { // it does not warn of fields
		return nil
	}
	if len(l.unseen) > 0 && !l.began {
		addFirst(rows)
	}
	for _, f := range l.unseen {
		column := r.page.Column(f.Path)
		present, err := r.page.Present(column)
		if err != nil {
			return err
		}
		having := *rows
		having.And(present)
		addFirst(&having)
		if err := r.page.AddUnstored(single, column); err != nil {
			return err
		}
	}
	return nil
}

// knowsLabel reports whether the query reads the columns of labels, and the page has them without the properties.
func (r *pageReader) knowsLabel() bool {
	s := r.w.source
	lacksState := s.states && r.page.State == ""
	return s.labels && r.page.HasPeriods() && !lacksState
}

// parse processes a row from its payload.
func (r *pageReader) parse(i int) error {
	if err := r.page.Row(i, r.withTopic(i, r.w.part.columns), &r.row); err != nil {
		return err
	}
	return r.w.record(&r.row)
}

// show processes a row from its columns.
func (r *pageReader) show(i int) (err error) {
	w := r.w
	w.part.shown++
	for _, column := range r.fields[len(r.vectors):] {
		v, err := r.page.Vector(column)
		if err != nil {
			return err
		}
		r.vectors = append(r.vectors, v)
	}

	columns, knowsLabel := w.part.columns&r.envelope, r.knowsLabel()
	if w.source.labels && !knowsLabel {
		columns |= history.Properties
	}
	if err := r.page.Row(i, r.withTopic(i, columns), &r.row); err != nil {
		return err
	}

	var measured windows.Tick
	if w.part.columns&history.Properties != 0 { // otherwise, the query does not read $time
		if measured, err = r.page.MeasuredAt(i); err != nil {
			return err
		}
	}
	if wanted, err := w.enter(&r.row, measured); !wanted {
		return err
	}
	if knowsLabel {
		w.envelope.State = r.page.State
		w.envelope.Period, err = r.page.PeriodAt(i)
		if err != nil {
			return err
		}
	}

	for column, v := range r.vectors {
		r.members[column] = vectors.Value(v, i)
	}
	w.source.scanner.Show(r.members, &w.envelope)
	return w.toLeaves()
}
