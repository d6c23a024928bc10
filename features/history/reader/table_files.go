package reader

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/witness"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows/rowid/newest"
)

const windowLead = int64(newest.Lead / time.Millisecond)

// firstArrival returns the earliest arrival time that a filter with a Table needs, if rows are written at
// most lead milliseconds before their window's end.
func firstArrival(f history.Filter, lead int64) int64 {
	return max(min(f.From, max(f.Table.Windows.FromMillis(), 0)-lead), f.Table.Arrival.FromMillis())
}

// mayHave reports whether a file can have rows that a filter selects.
func mayHave(f *manifest.File, filter history.Filter) bool {
	switch {
	case filter.Table.IsZero():
		return f.MayHave(filter)
	case f.Labels.Records() == 0:
		return f.MaxTime >= firstArrival(filter, windowLead) && f.MinTime < filter.Table.Arrival.ToMillis()
	}
	return filter.Selects(&history.PartInfo{MinTime: f.MinTime, MaxTime: f.MaxTime, Labels: f.Labels})
}

// tablePartsOf is partsOf for a filter with a Table.
func (q *query) tablePartsOf(ctx context.Context, f *manifest.File, filter history.Filter) []history.Part {
	labels, err := q.labelsOf(ctx, f)
	if err != nil { // a file of an earlier release hardly has labels, so it fails only the queries of its own time
		labels = newest.Summary{Unlabeled: f.Rows}
	}
	info := history.PartInfo{MinTime: f.MinTime, MaxTime: f.MaxTime, Rows: f.Rows, Labels: labels}
	plain, needed := filter.ForPart(info)
	if !needed {
		return nil
	}
	if err != nil {
		return []history.Part{failedPart{info, err}}
	}
	// A page cannot tell which rows have a label, and an earlier release did not store the windows' times.
	if labels.Labeled > 0 && (labels.Unlabeled > 0 || f.Labels.Records() == 0) {
		plain.Paged = false
	}
	parts := q.partsOf(ctx, f, plain)
	for i, p := range parts {
		switch p := p.(type) {
		case *filePart:
			p.info.Labels = labels
			p.info.Labels.Labeled, p.info.Labels.Unlabeled = min(labels.Labeled, p.info.Rows), min(labels.Unlabeled, p.info.Rows)
			if f.ByPeriod {
				p.info.Periods, p.info.Current = f.Periods, q.currencyOf(f, plain)
			}
		case failedPart:
			parts[i] = failedPart{info, p.err}
		}
	}
	return parts
}

// currencyOf returns the currency of the rows that a filter reads of a file. An outdated row may count again if its
// newer version is left out.
func (q *query) currencyOf(f *manifest.File, filter history.Filter) history.Currency {
	isWhole := filter.Keys == nil && filter.Arrived().Covers(f.Arrived()) && !q.hasExpiredRows(f)
	if f.Current == history.SomeCurrent && !isWhole {
		return ""
	}
	return f.Current
}

// labelsOf returns the summary of a file. If an earlier release has written the file or the manifest,
// labelsOf reads the file's headers once.
func (q *query) labelsOf(ctx context.Context, f *manifest.File) (newest.Summary, error) {
	if f.Labels.Records() > 0 {
		return f.Labels, nil
	}
	name := manifest.Folder(q.source) + f.Name
	labels, known := q.labels.file(name)
	if known {
		return labels, nil
	}
	var record newest.Record
	for _, p := range q.partsOf(ctx, f, history.Filter{From: math.MinInt64, To: math.MaxInt64, Columns: history.Properties}) {
		err := p.Scan(ctx, func(b *history.Batch) error {
			for _, properties := range b.Properties {
				record.ReadProperties(properties)
				labels.Add(&record)
			}
			return nil
		})
		if err != nil {
			return labels, err
		}
	}
	q.labels.putFile(name, labels)
	return labels, nil
}

// hasLabels reports whether the log, the manifest or some parts have shown a row with a label.
func (q *query) hasLabels(parts []history.Part) bool {
	inFiles := q.listing() != nil && slices.ContainsFunc(q.listing().Files, func(f manifest.File) bool { return f.Labels.Labeled > 0 })
	return q.labeledLog || inFiles || slices.ContainsFunc(parts, func(p history.Part) bool { return p.Info().Labels.Labeled > 0 })
}

// tableWarnings returns the warnings for a range with labeled rows. Any later gap may have had newer versions,
// and a pipeline can write windows from before the topic was created.
func (q *query) tableWarnings(begin manifest.Begin) []warning.Coded {
	later := query{source: q.source, filter: q.filter, pin: q.pin, manifest: q.manifest, vanished: q.vanished, resumed: q.resumed}
	later.filter.To = math.MaxInt64
	return later.warnings(q.unlessNothingOlder(begin))
}

// unlessNothingOlder returns a begin if records before it can be missing, and otherwise noBegin.
func (q *query) unlessNothingOlder(begin manifest.Begin) manifest.Begin {
	if begin.Cause == manifest.NothingOlder && !q.vanished {
		return noBegin
	}
	return begin
}

// sinceExpiry moves the begin of a result topic back to the time up to which its rows have expired or were
// deleted. [witness.Kept] explains why the log's own begin is too late.
func (q *query) sinceExpiry(ctx context.Context, begin manifest.Begin) manifest.Begin {
	isOfLog := q.manifest == nil && q.view != nil && begin.Cause == manifest.LogRetention
	if !isOfLog || q.filter.From >= begin.Time || q.o.Facts == nil {
		return begin
	}

	// After an error, the query warns as if rows could be missing. So it does if the topic has a limit on its
	// size, whose deletions nobody reports.
	all, _ := q.o.Log.DescribeConfigs(ctx, q.view.Topic.Name)
	retention, _ := all[q.view.Topic.Name].Number(eventlog.ConfigRetention)
	limit, _ := all[q.view.Topic.Name].Number(eventlog.ConfigRetentionBytes)
	facts, err := q.o.Facts(ctx, q.source)
	isWatched := err == nil && facts.Kept.For != 0
	if !isWatched || retention <= 0 || limit > 0 {
		return begin
	}

	if sight, err := witness.SightOf(ctx, q.o.Log, q.view, retention); err == nil {
		begin.Time = min(begin.Time, facts.LostBefore(sight))
	}
	return begin
}
