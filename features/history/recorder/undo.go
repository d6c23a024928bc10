package recorder

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/measured"
	"github.com/gemello/gemello/persistence/history"
)

// Undo removes the rows of an import in one commit, on the node that records, and returns their number.
// Unlike expiry, it records no loss, because repairs must compute their windows without those rows.
// A request can be repeated, as with [Recorder.Adopt].
func (r *Recorder) Undo(ctx context.Context, request, id string) (removed int64, err error) {
	return r.undo(ctx, request, id, false)
}

// UndoOverdue is [Recorder.Undo], but removes nothing unless the import is still among [Recorder.Overdue].
func (r *Recorder) UndoOverdue(ctx context.Context, request, id string) (removed int64, err error) {
	return r.undo(ctx, request, id, true)
}

func (r *Recorder) undo(ctx context.Context, request, id string, onlyOverdue bool) (removed int64, err error) {
	return r.edit(ctx, request, func(ctx context.Context, s *session, e *importEdit) (int64, error) {
		current, _ := s.manifests()
		im := current.Imports.Find(id)
		if im == nil || (onlyOverdue && !s.isOverdue(*im)) {
			return 0, nil
		}
		if err := e.checkWanted(); err != nil {
			return 0, err
		}

		for _, f := range current.Files {
			if !f.MayHaveImport(im) {
				continue
			}
			if _, err := e.remove(ctx, f, nil, func(row *history.Row) bool { return row.ImportNumber() == im.Number }); err != nil {
				return 0, err
			}
		}
		e.imports = slices.DeleteFunc(e.imports, func(other history.Import) bool { return other.ID == id })
		e.receipt.Rows = e.removed
		if err := s.commit(ctx, e.apply); err != nil {
			return 0, err
		}
		return e.removed, e.announce(ctx)
	})
}

// importEdit collects the changes to imported files that one commit publishes.
type importEdit struct {
	s                *session
	imports          history.Imports
	written, retired []manifest.File // a file that was written and then absorbed is in both
	note             manifest.Unannounced
	receipt          manifest.Receipt
	removed          int64
	removedSpans     map[string]DeviceSpan // by device
	addedSpans       []DeviceSpan

	awaiting string // the import that waits for its next request, if any
	patience time.Duration
}

// remove takes the rows for which drop returns true out of a file. drop may see a row twice, and must keep
// the rows outside keys; nil means all keys. It returns the file that has the remaining rows, if it has any.
func (e *importEdit) remove(ctx context.Context, f manifest.File, keys []string, drop func(*history.Row) bool) (rest manifest.File, err error) {
	rest = f
	err = e.s.eachRow(ctx, f, rowsOf(keys, history.AllColumns&^history.Body), func(row *history.Row) error {
		if drop(row) {
			rest.Rows--
			if im := e.imports.Of(row); im != nil {
				im.Added--
			}
			id, times := string(row.Key), measured.Times(row)
			e.removedSpans[id] = DeviceSpan{Device: id, Span: e.removedSpans[id].Join(times)}
			e.note.Extend(times)
		}
		return nil
	})
	if err != nil || rest.Rows == f.Rows {
		return f, err
	}
	e.retired, e.removed = append(e.retired, f), e.removed+f.Rows-rest.Rows
	if rest.Rows > 0 {
		err = e.s.writeWithout(ctx, &rest, f, drop)
		e.written = append(e.written, rest)
	}
	return rest, err
}

func (e *importEdit) apply(m *manifest.Manifest) {
	m.Files = append(m.Files, e.written...)
	for _, f := range e.retired {
		m.Retire(f)
	}
	if im := e.imports.Find(e.awaiting); im != nil {
		now, _ := e.s.clock()
		im.Due = now + e.patience.Milliseconds()
	}
	m.Imports = e.imports
	if n := len(m.Imports); n > 0 {
		m.LastImport = max(m.LastImport, m.Imports[n-1].Number)
	}
	m.Unannounced = e.note
	m.Unannounced.Devices = noteOf(e.spans())
	m.AddReceipt(e.receipt)
}

// spans returns the times of the added and of the removed rows.
func (e *importEdit) spans() []DeviceSpan {
	return slices.AppendSeq(slices.Clip(e.addedSpans), maps.Values(e.removedSpans))
}

// announce starts the repairs for the added and for the removed rows.
func (e *importEdit) announce(ctx context.Context) error {
	if e.s.o.Announce == nil {
		return nil
	}
	return e.s.announce(ctx, e.note.Imported, e.spans())
}
