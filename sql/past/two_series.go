package past

import (
	"cmp"
	"slices"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/twoseries"
)

// A query looks for fields with two series in a sample of what it reads, because topics are slow to read and vector
// loops see no single rows. The sample has the parts of the log, and the newest and the largest files. Each part is
// inspected by itself, so the findings do not depend on the workers.

const (
	watchedFiles = 2   // of each of the two sorts
	rowsPerEnd   = 6   // that are taken from each end of a device's rows in a page
	pageCost     = 32  // rows that reading the properties of a page counts as
	leastSample  = 512 // rows of a file; a larger file gives one in as many
)

// seriesWatch is what a worker has for that check.
type seriesWatch struct {
	check twoseries.Check
	quota twoseries.Quota
	room  int64 // how many more rows of the current file may leave the vector loops

	// The current record.
	message    int64
	properties []byte
	text       []byte // of the current event
	decided    bool   // whether the record is inspected
	admitted   bool
	topic      string
}

func (q *Query) planSeriesCheck(uses *sql.KeyUses) {
	for _, leaf := range q.leaves {
		q.seriesReaders = append(q.seriesReaders, twoseries.NewReader(leaf, uses))
	}
}

// watchesTopics reports whether the run needs the topics of a source for the check.
func (r *run) watchesTopics(source string) bool {
	needsTopics := func(reader *twoseries.Reader) bool { return reader != nil && !reader.ReadsTopic }
	return source == history.Devices && r.o.replay == nil && slices.ContainsFunc(r.q.seriesReaders, needsTopics)
}

// chooseWatched marks the parts of the sample.
func (r *run) chooseWatched(parts []*part) {
	if r.o.replay != nil { // the pipeline has its own remarks
		return
	}

	var files []*part
	for _, p := range parts {
		switch {
		case p.source != history.Devices:
		case p.info.File == "":
			p.watched = true
		default:
			files = append(files, p)
		}
	}

	byAge := func(a, b *part) int { return cmp.Compare(b.info.MaxTime, a.info.MaxTime) }
	bySize := func(a, b *part) int { return cmp.Compare(b.info.Rows, a.info.Rows) }
	for _, order := range []func(a, b *part) int{byAge, bySize} {
		slices.SortStableFunc(files, order)
		for _, p := range files[:min(len(files), watchedFiles)] {
			p.watched = true
		}
	}
}

func (s *seriesWatch) beginPart(p *part) {
	s.check.Reset()
	s.quota, s.room = twoseries.Quota{}, max(p.info.Rows/leastSample, leastSample)
}

// inspectSeries gives the check the current event, which has passed WHERE.
func (l *leaf) inspectSeries() {
	w, s := l.w, &l.w.series
	if !s.decided {
		hasTopic := history.HasTopic(s.properties)
		s.decided, s.admitted, s.topic = true, (hasTopic || w.envelope.Event > 0) && s.quota.Take(w.envelope.DeviceID), ""
		s.message++
		if s.admitted && hasTopic {
			s.topic = topicIn(s.properties)
		}
	}
	if !s.admitted {
		return
	}

	event := twoseries.EventOf(&w.envelope, s.message, s.topic, s.text)
	if finding, found := s.check.Inspect(l.reader, uint64(l.index), l.env, &event); found {
		w.note(finding)
	}
}

func topicIn(properties []byte) string {
	for name, value := range history.EachProperty(properties) {
		if name == "topic" {
			return value
		}
	}
	return ""
}

// sampleTopics sets r.sampled to the selected rows whose topics are read. unstored has the rows without columns.
func (r *pageReader) sampleTopics(selected, unstored *history.RowSet) error {
	r.sampled = history.RowSet{}
	w := r.w
	hasRoom := w.part.watched && w.series.room > 0
	if !hasRoom || !w.run.watchesTopics(w.part.source) {
		return nil
	}

	w.series.room -= pageCost
	if hasTopics, err := r.page.HasTopics(); !hasTopics {
		return err
	}

	candidates := *unstored
	for _, l := range r.leaves {
		if l.reader == nil {
			continue
		}
		for _, path := range l.reader.Paths() {
			present, err := r.page.Present(r.page.Column(path))
			if err != nil {
				return err
			}
			candidates.Or(present)
		}
	}
	candidates.And(selected)
	if candidates.IsEmpty() {
		return nil
	}

	keys, err := r.page.Vector(history.KeyColumn)
	if err != nil {
		return err
	}

	for rows := slices.Collect(candidates.All); len(rows) > 0 && w.series.room > 0; {
		n := 1
		for n < len(rows) && keys.Codes[rows[n]] == keys.Codes[rows[0]] {
			n++
		}
		for _, row := range slices.Concat(rows[:min(n, rowsPerEnd)], rows[max(n-rowsPerEnd, 0):n]) {
			r.sampled.Add(row)
		}
		rows, w.series.room = rows[n:], w.series.room-int64(min(n, 2*rowsPerEnd))
	}
	return nil
}

// withTopic adds the properties to the columns of a sampled row.
func (r *pageReader) withTopic(row int, columns history.Columns) history.Columns {
	if r.sampled.Has(row) {
		return columns | history.Properties
	}
	return columns
}
