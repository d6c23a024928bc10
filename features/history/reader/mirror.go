package reader

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/logsource"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/persistence/history"
)

// A mirror repeats the records of a result topic that has no history. A snapshot with a mirror has the rows, the
// warnings and the losses that the log alone would give. So a query goes without the mirror whenever it has a doubt.

// listing returns the manifest of the history or of the mirror, or nil if no files are read.
func (q *query) listing() *manifest.Manifest { return cmp.Or(q.manifest, q.mirror) }

// findMirror loads the manifest of a mirror. A topic that has just got a history still has its mirror too.
func (q *query) findMirror(ctx context.Context) {
	found := q.manifest
	if q.mirrorPin != nil {
		limited, cancel := context.WithTimeout(ctx, cmp.Or(q.o.QuickTimeout, manifestTimeout))
		defer cancel()
		found, _, _ = q.o.Store.Load(limited, q.source) // the recorder reports the error
	}

	q.mirror = nil
	if found != nil && found.Mirror && q.o.Log != nil {
		q.manifest, q.mirror = nil, found
	}
}

// checkMirror compares the mirror with the view of the log, and finds where the log continues it.
func (q *query) checkMirror(ctx context.Context) error {
	if q.mirror == nil {
		return nil
	}

	resumed, valid, err := q.view.ResumeMirror(ctx, q.mirror)
	if !valid || slices.ContainsFunc(q.mirror.Files, func(f manifest.File) bool { return f.Damaged }) {
		q.mirror = nil
		return err
	}

	q.resumed = resumed
	return nil
}

// copiedEnd returns the first offset of a partition that is not in the files.
func (q *query) copiedEnd(partition int32) int64 {
	if q.listing() == nil {
		return 0
	}
	return q.resumed.Position.Next[partition]
}

// hasExpiredRows reports whether a file of a mirror has rows that the log has deleted.
func (q *query) hasExpiredRows(f *manifest.File) bool {
	return q.mirror != nil && f.FirstOffsets.AnyBefore(q.view.Starts())
}

// withoutExpired returns a function that leaves out the rows which the log has deleted, and then calls visit. The
// batches must have the columns Partition and Offset.
func withoutExpired(starts logsource.Starts, visit func(*history.Batch) error) func(*history.Batch) error {
	var kept history.Batch

	return func(b *history.Batch) error {
		kept.Reset()
		if b.Page == nil {
			keepUnexpiredRows(&kept, b, starts)
		} else if err := keepUnexpiredOfPage(&kept, b, starts); err != nil {
			return err
		}

		if kept.Len == 0 {
			return nil
		}
		return visit(&kept)
	}
}

func keepUnexpiredRows(kept, b *history.Batch, starts logsource.Starts) {
	for i := range b.Len {
		if !starts.HasDeleted(b.Partition[i], b.Offset[i]) {
			kept.Append(new(b.Row(i)))
		}
	}
}

func keepUnexpiredOfPage(kept, b *history.Batch, starts logsource.Starts) error {
	partitions, offsets, err := b.Page.Positions()
	if err != nil {
		return err
	}

	for i := range b.Selected.All {
		if !starts.HasDeleted(partitions[i], offsets[i]) {
			kept.Selected.Add(i)
		}
	}
	kept.Page, kept.Len = b.Page, kept.Selected.Len()
	return nil
}

// mirrorFailed returns the error for a file of a mirror that cannot be read. The error is no [history.FileError],
// because no row is lost, and so no caller may skip the file.
func (q *query) mirrorFailed(failed *history.FileError, lasting bool) error {
	if lasting && q.o.OnMirrorDamage != nil {
		q.o.OnMirrorDamage(q.source)
	}
	return fmt.Errorf("%s; the topic %s still has its rows, so run the query again%.0w", failed.Error(), q.source, device.ErrUnavailable)
}
