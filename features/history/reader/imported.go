package reader

import (
	"context"
	"slices"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
)

func isImported(f manifest.File) bool { return f.Imported != 0 }

// importedParts returns the parts of the imported files among some files. The log never had their rows,
// so they are read wherever the history begins.
func (q *query) importedParts(ctx context.Context, files []manifest.File) []history.Part {
	return q.fileParts(ctx, slices.DeleteFunc(slices.Clone(files), func(f manifest.File) bool { return !isImported(f) }), q.filter)
}

// warningsWithImports returns the warnings for a history that may have imported rows before its begin.
func (q *query) warningsWithImports(begin manifest.Begin) []warning.Coded {
	if q.manifest == nil {
		return q.warnings(begin)
	}
	for _, f := range q.manifest.Files {
		if isImported(f) && begin.Cause == manifest.NothingOlder && !q.vanished {
			begin.Time = min(begin.Time, f.Day)
		}
	}
	all := q.warnings(begin)
	earlier := func(f manifest.File) bool { return isImported(f) && f.MinTime < begin.Time }
	if len(all) > 0 && all[0].Code == history.BeginsLater && slices.ContainsFunc(filesFor(q.manifest, q.filter), earlier) {
		all[0].Message += "; this does not apply to imported readings, which the answer includes"
	}
	return all
}
