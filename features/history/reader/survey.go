package reader

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"

	"github.com/gemello/gemello/features/history/deletions"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/offsetgap"
)

const (
	// The newest pieces of the log in a survey have smallestPiece offsets, and older pieces grow by pieceGrowth.
	smallestPiece, pieceGrowth = 256, 4
	// plainGroups is how many row groups a survey reads of a file that has no columns for fields.
	plainGroups = 4
)

// Survey opens a survey of a source. The filter must have the whole range, and the columns Key and Time.
func (h Hiding) Survey(ctx context.Context, source string, f history.Filter) (*history.Survey, error) {
	var deleted deletions.Set
	hasHistory, err := h.Reader.hasHistory(ctx, source)
	if err == nil && source == history.Devices {
		deleted, err = h.Deleted(ctx)
	}
	if err != nil {
		return nil, err
	}
	q := &query{Reader: h.Reader, source: source, filter: f}
	s := &history.Survey{Snapshot: &history.Snapshot{Close: func() {}}, IDs: []string{}, Scope: fmt.Sprint(deleted.Stamp())}
	if hasHistory {
		q.pin = q.o.Store.Pin(source)
		s.Close = q.pin.Release
	}
	if err := q.fillSurvey(ctx, s, deleted); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

func (q *query) fillSurvey(ctx context.Context, s *history.Survey, deleted deletions.Set) error {
	if err := q.locate(ctx, cmp.Or(q.o.QuickTimeout, manifestTimeout)); err != nil {
		return err
	}
	s.Unreadable = q.unreadable
	add := func(id string, p history.Part, purged int64) {
		if purged < deleted.Stamp() {
			p = hidingPart{p, deleted, purged}
		}
		s.IDs, s.Parts = append(s.IDs, id), append(s.Parts, p)
	}
	if m := q.manifest; m != nil {
		s.Imports, s.Fields = m.Imports, m.Fields.Fields()
		files := make([]surveyedFile, len(m.Files))
		for i := range m.Files { // the base name has the file's number, and stays when the file moves
			files[i] = surveyedFile{q, &m.Files[i], path.Base(m.Files[i].Name)}
		}
		slices.SortFunc(files, func(a, b surveyedFile) int { return cmp.Compare(b.id, a.id) })
		for _, f := range files {
			add(f.id, f, f.file.Purged)
		}
	}
	if q.view == nil {
		return nil
	}
	s.Scope += " " + q.view.TopicID()
	pieces, err := q.surveyedLog(ctx)
	for _, p := range pieces {
		add(fmt.Sprint(p.partition, p.from, p.to), p, 0)
	}
	return err
}

// surveyedLog returns pieces of the records that only the log has, with the small and new pieces first.
func (q *query) surveyedLog(ctx context.Context) (pieces []*logPart, err error) {
	var kept []int64 // the files of the records before these offsets were deleted
	if begin := q.resumed.Begin; begin.Cause == manifest.SizeLimit || begin.Cause == manifest.Expired {
		if kept, err = q.view.Since(ctx, begin.Time); err != nil {
			return nil, err
		}
	}
	for _, p := range q.partitions() {
		r := q.view.Ranges[p]
		uncopied := r.Start
		if q.manifest != nil {
			uncopied = max(uncopied, q.resumed.Position.Next[p])
		}
		gaps := q.view.Gaps(p)
		pieces = q.appendPieces(pieces, p, gaps, uncopied, r.Stable)
		if kept != nil {
			pieces = q.appendPieces(pieces, p, gaps, r.Start, min(kept[p], uncopied))
		}
	}
	slices.SortStableFunc(pieces, func(a, b *logPart) int { return cmp.Compare(a.to-a.from, b.to-b.from) })
	return pieces, nil
}

// appendPieces divides a range of offsets. Each piece begins at a multiple of its size, so all nodes choose the
// same pieces, and new records change only a few of them. Of a large piece, only the beginning is read.
func (q *query) appendPieces(pieces []*logPart, partition int32, gaps offsetgap.List, from, to int64) []*logPart {
	info := history.PartInfo{MinTime: q.filter.From, MaxTime: q.filter.To - 1, InLog: true}
	for from, to := range gaps.Pieces(from, to, to-from) {
		for size := int64(smallestPiece); to > from; {
			start := max((to-1)/size*size, from)
			pieces = append(pieces, &logPart{query: q, filter: q.filter, partition: partition, from: start, to: min(to, start+partOffsets), info: info})
			to = start
			if to%(size*pieceGrowth) == 0 {
				size *= pieceGrowth
			}
		}
	}
	return pieces
}

// surveyedFile is a whole file as one part. It bypasses the cache of footers, where it would displace the
// footers that queries need.
type surveyedFile struct {
	query *query
	file  *manifest.File
	id    string
}

func (p surveyedFile) Info() history.PartInfo {
	return history.PartInfo{MinTime: p.file.MinTime, MaxTime: p.file.MaxTime, Rows: p.file.Rows, Imported: p.file.Imported}
}

func (p surveyedFile) Scan(ctx context.Context, visit func(*history.Batch) error) error {
	q := p.query
	return q.withFile(ctx, p.file, func(stored destination.File) error {
		file, err := rowfile.Open(q.o.Store.Locate(q.source, p.file.Name), stored, p.file.Summary)
		if err != nil {
			return err
		}
		filter := q.filter
		filter.Paged = true
		for _, f := range file.Fields() {
			filter.Fields = append(filter.Fields, f.Path)
		}
		groups, stride := file.With(stored, &q.buffers).Parts(filter), 1
		if filter.Fields == nil {
			stride = (len(groups) + plainGroups - 1) / plainGroups
		}
		for i := 0; i < len(groups) && err == nil; i += stride {
			err = groups[i].Scan(ctx, visit)
		}
		return err
	})
}
