package reader

import (
	"bytes"
	"context"
	"math"
	"slices"

	"github.com/gemello/gemello/features/history/logsource"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows/rowid"
	"github.com/gemello/gemello/windows/rowid/newest"
)

// firstOffsets returns for each partition an offset before which the filter selects no record.
func (q *query) firstOffsets(ctx context.Context) ([]int64, error) {
	if q.filter.Table.IsZero() {
		return q.view.Since(ctx, q.filter.From)
	}
	from, err := q.view.Since(ctx, firstArrival(q.filter, 0))
	if err != nil {
		return nil, err
	}
	// Only a topic with labels pays for the lead. Transaction markers have offsets too, so look at several.
	const probed = 8
	var lead int64
	var record newest.Record
	probe := func(r *eventlog.Record) bool {
		newest.ReadHeaders(&record, r.Headers)
		if record.Labeled {
			lead = max(lead, windowLead, windowLead+record.Label.End.Millis()-r.Timestamp.UnixMilli())
		}
		return false
	}
	for p, offset := range from {
		if q.listing() != nil && offset <= q.copiedEnd(int32(p)) { // the files have those records
			continue
		}

		start := max(q.view.Gaps(int32(p)).Back(offset, probed), q.view.Ranges[p].Start)
		if err := q.view.Scan(ctx, int32(p), start, offset, new(history.Columns), probe, nil); err != nil {
			if _, err := q.view.StartAfter(ctx, int32(p), start, err); err != nil {
				return nil, err
			}
		}
	}
	if lead == 0 {
		return from, nil
	}
	return q.view.Since(ctx, firstArrival(q.filter, lead))
}

// survey is splitUnordered for a filter with a Table. It reads the headers of a partition once, and makes
// parts that fit tightly around the selected records, so that further scans are cheap.
type survey struct {
	whole  logPart
	id     partitionID
	record newest.Record
	label  []byte // the header from which record has its label; its group may be out of date
	parts  []history.Part

	part    logPart        // is being extended; it has no rows at first
	between newest.Summary // of the filter's keys since that part's last selected record

	block history.PartInfo // of all records of the current block
	last  logsource.First  // the previous record
}

func (whole logPart) splitTable(ctx context.Context) ([]history.Part, error) {
	q := whole.query
	s := &survey{whole: whole, id: partitionID{q.view.TopicID(), whole.partition}}
	unneeded, last := q.labels.unneeded(s.id, &q.filter)
	q.labeledLog = q.labeledLog || last.Found
	if last.Found && whole.from < whole.to {
		if now, err := q.view.FirstAt(ctx, whole.partition, last.Offset); err != nil {
			return nil, err
		} else if now != last {
			q.labels.forget(s.id)
			unneeded = nil
		}
	}
	for from, to := range whole.pieces(whole.to - whole.from) {
		if err := s.readNeeded(ctx, from, to, unneeded); err != nil {
			return nil, err
		}
	}
	return s.parts, nil
}

// readNeeded adds the parts between two offsets, apart from some blocks.
func (s *survey) readNeeded(ctx context.Context, from, end int64, unneeded map[int64]bool) error {
	for from < end {
		to, skips := from, unneeded[from/blockOffsets]
		for to < end && unneeded[to/blockOffsets] == skips {
			to = min((to/blockOffsets+1)*blockOffsets, end)
		}

		if !skips {
			if err := s.read(ctx, from, to); err != nil {
				return err
			}
		}
		from = to
	}
	return nil
}

// read adds the parts between two offsets.
func (s *survey) read(ctx context.Context, from, to int64) error {
	all := s.whole
	all.from, all.to, all.info.MinTime = from, to, math.MaxInt64
	all.filter = history.Filter{From: math.MinInt64, To: math.MaxInt64}
	var expired bool
	err := all.records(ctx, history.Key|history.Properties, func(r *eventlog.Record) bool {
		s.record.Time, s.record.Key = r.Timestamp.UnixMilli(), r.Key
		s.readHeaders(r.Headers)
		info := s.describe()
		if r.Offset/blockOffsets != s.last.Offset/blockOffsets {
			s.endBlock(from, to)
		}
		extend(&s.block, &info)
		s.last = logsource.First{Found: true, Offset: r.Offset, Time: s.record.Time}
		s.add(r.Offset, &info, false)
		return false
	}, func(row *history.Row) error { // from a file, and so in any order
		expired, s.label = true, nil
		row.Describe(&s.record)
		s.add(row.Offset, new(s.describe()), true)
		return nil
	})
	if err != nil {
		return err
	}
	s.endBlock(from, to)
	s.endPart()
	if expired {
		s.whole.query.labels.forget(s.id)
	}
	return nil
}

// readHeaders describes the current record. Most rows of a window have the same label, which is parsed only once.
func (s *survey) readHeaders(headers []eventlog.Header) {
	var label []byte
	if i := slices.IndexFunc(headers, func(h eventlog.Header) bool { return h.Key == rowid.Header }); i >= 0 {
		label = headers[i].Value
	}
	if len(label) == 0 || !s.record.Labeled || !bytes.Equal(label, s.label) {
		s.label = append(s.label[:0], label...)
		newest.ReadHeaders(&s.record, headers)
	}
}

func (s *survey) describe() history.PartInfo {
	info := history.PartInfo{MinTime: s.record.Time, MaxTime: s.record.Time, Rows: 1}
	info.Labels.Add(&s.record)
	return info
}

func extend(info, by *history.PartInfo) {
	if info.Rows == 0 {
		*info = *by
		return
	}
	info.MinTime, info.MaxTime, info.Rows = min(info.MinTime, by.MinTime), max(info.MaxTime, by.MaxTime), info.Rows+by.Rows
	info.Labels.Merge(by.Labels)
}

// add takes the current record. Unordered records all go into one part, so that no two parts overlap.
func (s *survey) add(offset int64, info *history.PartInfo, unordered bool) {
	f, p := &s.whole.filter, &s.part
	if f.Keys != nil {
		if _, found := slices.BinarySearch(f.Keys, string(s.record.Key)); !found {
			return
		}
	}
	if !unordered && !f.Selects(info) {
		s.between.Merge(info.Labels)
		return
	}
	if !unordered && (offset-p.from >= partOffsets || offset-p.to >= blockOffsets) {
		s.endPart()
	}
	if p.info.Rows == 0 {
		p.from, p.to = offset, offset
	} else {
		p.info.Labels.Merge(s.between)
	}
	p.from, p.to, s.between = min(p.from, offset), max(p.to, offset+1), newest.Summary{}
	extend(&p.info, info)
}

func (s *survey) endPart() {
	if s.part.info.Rows == 0 {
		return
	}
	p := s.part
	f, _ := s.whole.filter.ForPart(p.info)
	f.From, f.To, f.Columns = max(f.From, p.info.MinTime), min(f.To-1, p.info.MaxTime)+1, f.Columns|history.Offset
	p.query, p.filter, p.partition, p.info.InLog = s.whole.query, f, s.whole.partition, true
	s.parts, s.part = append(s.parts, &p), logPart{}
}

// endBlock remembers the current block if it has labels, and lies within the offsets that were read.
func (s *survey) endBlock(from, to int64) {
	if s.block.Labels.Labeled > 0 {
		s.whole.query.labeledLog = true
	}
	first := s.last.Offset - s.last.Offset%blockOffsets
	if s.block.Labels.Labeled > 0 && first >= from && first+blockOffsets <= to {
		s.whole.query.labels.putBlock(s.id, s.block, s.last)
	}
	s.block = history.PartInfo{}
}
