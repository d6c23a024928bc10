package reader

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/persistence/history"
)

// concurrentFooters is how many footers a query reads at a time. Each takes two requests to a bucket.
const concurrentFooters = 8

// fileParts returns the parts of files. A file that cannot be read gives a part whose scan fails.
func (q *query) fileParts(ctx context.Context, files []manifest.File, filter history.Filter) []history.Part {
	parts := make([][]history.Part, len(files))
	var next atomic.Int64
	var readers sync.WaitGroup
	for range min(len(files), concurrentFooters) {
		readers.Go(func() {
			for i := int(next.Add(1) - 1); i < len(files) && ctx.Err() == nil; i = int(next.Add(1) - 1) {
				parts[i] = q.selectedParts(ctx, &files[i], filter)
			}
		})
	}
	readers.Wait()
	return slices.Concat(parts...)
}

func (q *query) selectedParts(ctx context.Context, f *manifest.File, filter history.Filter) []history.Part {
	if !filter.Table.IsZero() {
		return q.tablePartsOf(ctx, f, filter)
	}
	if f.Labels.Labeled > 0 && filter.Columns&history.Properties != 0 { // a page would give the windows' ends as $time
		filter.Paged = false
	}
	return q.partsOf(ctx, f, filter)
}

func (q *query) partsOf(ctx context.Context, f *manifest.File, filter history.Filter) []history.Part {
	info := history.PartInfo{MinTime: max(f.MinTime, filter.From), MaxTime: min(f.MaxTime, filter.To-1), Rows: f.Rows}
	if f.ByPeriod { // most such files are ruled out by the manifest, so a file is one part, which opens when it is read
		info.File, info.Paged = q.o.Store.Locate(q.source, f.Name), filter.Paged && f.Periods.Paged
		return []history.Part{&filePart{query: q, file: f, filter: filter, info: info}}
	}

	footer := q.footers.get(manifest.Folder(q.source) + f.Name)
	if footer == nil {
		err := q.withFile(ctx, f, func(stored destination.File) (err error) {
			footer, err = q.footerOf(f, stored)
			return err
		})
		if err != nil {
			return []history.Part{failedPart{info, err}}
		}
	}

	parts := footer.Parts(filter)
	for i, p := range parts {
		info := p.Info()
		info.Imported = f.Imported
		parts[i] = &filePart{query: q, file: f, footer: footer, filter: filter, index: i, info: info}
	}
	return parts
}

// footerOf returns the footer of an open file, from the cache if possible.
func (q *query) footerOf(f *manifest.File, stored destination.File) (*rowfile.File, error) {
	name := manifest.Folder(q.source) + f.Name
	if footer := q.footers.get(name); footer != nil {
		return footer, nil
	}

	footer, err := rowfile.Open(q.o.Store.Locate(q.source, f.Name), stored, f.Summary)
	if err != nil {
		return nil, err
	}
	footer = footer.With(nil, nil)
	q.footers.put(name, footer)
	return footer, nil
}

// withFile opens a file for the duration of use.
func (q *query) withFile(ctx context.Context, f *manifest.File, use func(destination.File) error) error {
	stored, err := q.o.Store.Files().Open(ctx, manifest.Folder(q.source)+f.Name)
	if err == nil {
		closeFile := sync.OnceFunc(func() { _ = stored.Close() }) // the file was only read
		defer closeFile()
		defer context.AfterFunc(ctx, closeFile)() // ends a read from a bucket that hangs
		err = use(stored)
	} else {
		err = &history.FileError{Name: q.o.Store.Locate(q.source, f.Name), Err: q.explainMissing(ctx, f, err)}
	}
	switch failed, ok := errors.AsType[*history.FileError](err); {
	case !ok:
	case ctx.Err() != nil:
		return ctx.Err() // the file is not to blame
	default:
		lasting := manifest.IsFileLost(failed)
		if q.mirror != nil {
			return q.mirrorFailed(failed, lasting)
		}

		q.failures.note(f, failed, lasting)
		if lasting && q.o.OnDamage != nil {
			q.o.OnDamage(q.source, failed)
		}
	}
	return err
}

// explainMissing tells a lost file from a file that another node has replaced during a long query.
func (q *query) explainMissing(ctx context.Context, f *manifest.File, err error) error {
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if m, _ := q.loadManifest(ctx); m != nil && !slices.ContainsFunc(m.Files, func(listed manifest.File) bool { return listed.Name == f.Name }) {
		return errors.New("the file was merged or expired while the query ran; run the query again")
	}
	return fmt.Errorf("the file is missing%.0w", err)
}

// filePart is a part of a file that is open only during a scan.
type filePart struct {
	query  *query
	file   *manifest.File
	footer *rowfile.File // nil if the part is the whole file
	filter history.Filter
	index  int // among the footer's parts for the filter
	info   history.PartInfo
}

func (p *filePart) Info() history.PartInfo { return p.info }

func (p *filePart) Scan(ctx context.Context, visit func(*history.Batch) error) error {
	filter := p.filter
	if unfiled := p.query.corrected.Unfiled(filter.Keys, p.info.Arrived()); unfiled != nil && filter.Columns&history.Readings != 0 {
		filter.Columns = history.AllColumns
		visit = (&correctingScan{set: p.query.corrected, unfiled: unfiled, visit: visit}).batch
	}

	if p.query.hasExpiredRows(p.file) {
		filter.Columns |= history.Partition | history.Offset
		visit = withoutExpired(p.query.view.Starts(), visit)
	}

	return p.query.withFile(ctx, p.file, func(stored destination.File) error {
		if p.footer != nil {
			return p.footer.With(stored, &p.query.buffers).Parts(filter)[p.index].Scan(ctx, visit)
		}

		footer, err := p.query.footerOf(p.file, stored)
		if err != nil {
			return err
		}
		for _, group := range footer.With(stored, &p.query.buffers).Parts(filter) {
			if err := group.Scan(ctx, visit); err != nil {
				return err
			}
		}
		return nil
	})
}
