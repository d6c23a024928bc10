package recorder

import (
	"context"
	"io"

	"github.com/gemello/gemello/features/history/logsource"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows/rowid/newest"
)

// merge carries out some merges, and commits them together.
func (s *session) merge(ctx context.Context, plans ...merge) error {
	ctx, end := s.o.begin(ctx, "merge")
	defer end()

	merged := make([]manifest.File, len(plans))
	defer func() { s.release(merged...) }()

	var written float64
	for i, plan := range plans {
		merged[i] = s.describeMerged(plan)
		if !plan.mustWrite() {
			continue
		}

		if err := s.writePlanned(ctx, &merged[i], plan.inputs); err != nil {
			return s.setAside(ctx, plan.inputs, err)
		}
		written++
	}

	err := s.commit(ctx, func(m *manifest.Manifest) {
		for i, plan := range plans {
			for _, f := range plan.inputs {
				m.Retire(f)
			}
			if merged[i].Rows > 0 {
				m.Files = append(m.Files, merged[i])
			}
		}
	})
	if err == nil {
		s.metrics.merges.WithLabelValues(s.source).Add(written)
	}
	return err
}

// mustWrite reports whether a merge needs a new file. Otherwise its only input just gets another level.
func (m *merge) mustWrite() bool {
	return m.rewrites || len(m.inputs) > 1 || m.inputs[0].Labels.NeedsIndex()
}

// describeMerged returns the entry of a merged file, which is complete if the merge need not write.
func (s *session) describeMerged(plan merge) manifest.File {
	merged := plan.inputs[0]
	merged.Level = plan.level
	if len(plan.inputs) > 1 {
		merged.Top = manifest.TopSender(plan.inputs)
	}
	for _, f := range plan.inputs {
		merged.Uptime, merged.Purged = max(merged.Uptime, f.Uptime), min(merged.Purged, f.Purged)
	}

	if merged.ByPeriod && merged.Level == manifest.Final {
		merged.Current = history.AllCurrent // unless the merge finds otherwise
	}
	if s.mirror { // nothing expires by this age, so it tells planTrim when the file was written
		_, merged.Uptime = s.clock()
	}
	return merged
}

// writePlanned is writeFile for the rows of some listed files.
func (s *session) writePlanned(ctx context.Context, f *manifest.File, files []manifest.File) error {
	var inputs []*rowfile.File
	var labels newest.Summary
	for _, listed := range files {
		input, stored, err := s.openFile(ctx, listed)
		if err != nil {
			return err
		}
		defer stored.Close()

		inputs = append(inputs, input)
		labels.Merge(listed.Labels)
	}

	s.mu.Lock()
	v := versions{starts: s.starts, index: &newest.Index{}}
	s.mu.Unlock()

	if f.Level == manifest.Final && labels.NeedsIndex() {
		if err := v.resolve(ctx, inputs, labels, 2*s.o.BufferBytes); err != nil {
			return err
		}
		if f.ByPeriod {
			f.Current = v.currency()
		}
	}

	sample, err := rowfile.SampleOf(ctx, inputs...)
	if err != nil {
		return err
	}
	return s.writeFile(ctx, f, func(w io.Writer) (rowfile.Summary, error) {
		return rowfile.MergeVersions(ctx, w, inputs, s.planColumns(f, sample), v.fateOf)
	})
}

// versions knows which rows of a merge count.
type versions struct {
	starts logsource.Starts // nil unless the files are a mirror
	index  *newest.Index
}

// resolve finds the rows that are replaced or withdrawn, as a query would.
func (v *versions) resolve(ctx context.Context, inputs []*rowfile.File, labels newest.Summary, memory int64) (err error) {
	var record newest.Record
	scan := func(need *newest.Need, visit func(*newest.Record)) error {
		columns := history.AllColumns
		if !need.Bodies {
			columns &^= history.Body
		}

		for i, input := range inputs {
			record.Place = newest.Place{Part: int32(i)}
			err := scanFile(ctx, input, rowsOf(nil, columns), func(row *history.Row) error {
				if !v.starts.HasDeleted(row.Partition, row.Offset) {
					row.Describe(&record)
					visit(&record)
				}
				record.Row++
				return nil
			})
			if err != nil {
				return err
			}
		}
		return nil
	}

	v.index, err = newest.Resolve(scan, labels, newest.Options{MaxMemory: memory})
	return err
}

func (v *versions) currency() history.Currency {
	switch {
	case len(v.index.Warnings("")) > 0:
		return ""
	case v.index.Hidden > 0:
		return history.SomeCurrent
	}
	return history.AllCurrent
}

func (v *versions) fateOf(place newest.Place, row *history.Row) rowfile.Fate {
	switch {
	case v.starts.HasDeleted(row.Partition, row.Offset):
		return rowfile.Dropped
	case v.index.Hides(place):
		return rowfile.Outdated
	}
	return rowfile.Current
}
