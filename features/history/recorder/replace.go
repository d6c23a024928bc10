package recorder

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/gemello/gemello/features/history/deletions"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

var (
	// ErrCrowded means that replaced files, which wait for their readers, take too much space to replace more.
	ErrCrowded = errors.New("too many replaced files of the history still have readers")
	errChanged = errors.New("a row has new readings")
)

// Replacement gives new readings to the rows of some devices in a period.
type Replacement struct {
	Devices []string // in ascending order; nil means all
	Arrived windows.Span
	DryRun  bool
	// Read gets each of those rows once, unless the row is deleted.
	Read history.Reread
	// Prepare is called after the last row and before the commit, with the names of the unreadable files.
	Prepare func(damaged []string) error
}

// Files returns the files of the devices, on the node that records them. The caller must not change the result.
func (r *Recorder) Files() ([]manifest.File, error) {
	s := r.sessionOf(history.Devices)
	if s == nil {
		return nil, errors.New("this node does not write the history at present; run gemello status for the cause")
	}
	current, _ := s.manifests()
	return current.Files, nil
}

// Replace replaces the files whose readings change, in one commit. It takes the tidier's turn, so those files are
// not merged, purged or expired meanwhile.
func (r *Recorder) Replace(ctx context.Context, what Replacement) error {
	defer pause.Wake(r.wakeTidier)
	return r.tidyTurn.do(ctx, func() error {
		s := r.sessionOf(history.Devices)
		if s == nil {
			return ErrSuperseded
		}
		bound, cancel := s.bind(ctx)
		defer cancel()
		_ = s.sweep(bound) // the tidier reports the error
		if !what.DryRun && !s.hasRoom() {
			return ErrCrowded
		}
		deleted, err := s.o.Deleted()
		if err != nil {
			return err
		}
		current, _ := s.manifests()
		return (&replacer{s, what, deleted, current}).run(bound)
	})
}

// replacer is the state of one call of [Recorder.Replace].
type replacer struct {
	s *session
	Replacement
	deleted deletions.Set
	before  *manifest.Manifest
}

func (r *replacer) run(ctx context.Context) error {
	ctx, end := r.s.o.begin(ctx, "merge")
	defer end()
	var old, written []manifest.File
	var damaged []string
	var growth int64
	defer func() { r.s.release(written...) }()
	// Of two readings with the same time, the later arrival is the latest value, so the order matters.
	byArrival := func(a, b manifest.File) int { return cmp.Compare(a.MinTime, b.MinTime) }
	for _, f := range slices.SortedFunc(slices.Values(r.before.Files), byArrival) {
		if !f.Arrived().Overlaps(r.Arrived) {
			continue
		}
		next := f
		if err := r.rereadFile(ctx, &next); err != nil {
			r.s.release(next)
			if err := r.s.setAside(ctx, []manifest.File{f}, err); err != nil {
				return err
			}
			damaged = append(damaged, r.s.o.Store.Locate(history.Devices, f.Name))
		} else if next.Name != f.Name {
			old, written, growth = append(old, f), append(written, next), growth+next.Bytes-f.Bytes
		}
	}
	if err := r.checkGrowth(ctx, growth); err != nil {
		return err
	}
	if err := r.Prepare(damaged); err != nil || len(old) == 0 {
		return err
	}
	return r.s.commit(ctx, func(m *manifest.Manifest) {
		for _, f := range old {
			m.Retire(f)
		}
		m.Files = append(m.Files, written...)
	})
}

// checkGrowth keeps new readings from pushing the oldest messages out, unless the size limit does so already.
func (r *replacer) checkGrowth(ctx context.Context, growth int64) error {
	if growth <= 0 || r.before.Begin.Cause == manifest.SizeLimit {
		return nil
	}
	planned := r.before.Clone()
	planned.Files[0].Bytes += growth
	return r.s.checkRoom(ctx, planned)
}

// selects reports whether a row of a file is to be read again. A deleted row stays as it is, and remains hidden,
// because the new file inherits [manifest.File.Purged].
func (r *replacer) selects(f *manifest.File, row *history.Row) bool {
	_, listed := slices.BinarySearch(r.Devices, string(row.Key))
	ofDevices := listed || r.Devices == nil
	return ofDevices && r.Arrived.HasMillis(row.Time) && !r.deleted.Hides(row.Key, row.Time, f.Purged)
}

// firstChange reads the selected rows of a file until one of them changes. It then returns errChanged, with the
// number of rows that it has read, and the new readings. A dry run reads all selected rows.
func (r *replacer) firstChange(ctx context.Context, f manifest.File) (rows int64, readings []byte, err error) {
	filter := history.Filter{From: r.Arrived.FromMillis(), To: r.Arrived.ToMillis(), Keys: r.Devices, Columns: history.AllColumns}
	err = r.s.eachRow(ctx, f, filter, func(row *history.Row) (err error) {
		if !r.selects(&f, row) {
			return nil
		}
		rows++
		readings, err = r.Read(row, r.before.Imports.Recorded(row))
		if err != nil || r.DryRun || bytes.Equal(readings, row.Readings) {
			return err
		}
		readings = bytes.Clone(readings)
		return errChanged
	})
	return rows, readings, err
}

// rereadFile changes f to describe a new file, if any row gets other readings.
//
// The columns for fields must be chosen before the first row is written, but depend on the new readings. So the
// rows first go to a draft without such columns. Reading each row twice would run a slow decoder twice, and
// the second result could differ from the result that the caller has counted.
func (r *replacer) rereadFile(ctx context.Context, f *manifest.File) error {
	s, old := r.s, *f
	alreadyRead, first, err := r.firstChange(ctx, old)
	if !errors.Is(err, errChanged) {
		return err
	}
	var draft manifest.File
	defer func() {
		_ = s.remove(ctx, draft.Name) // otherwise the sweep removes the draft
		s.release(draft)
	}()
	err = s.writeFile(ctx, &draft, func(w io.Writer) (rowfile.Summary, error) {
		out := rowfile.NewWriter(w, rowfile.WriterOptions{BinaryKeys: old.BinaryKeys, Readings: true, Fast: true})
		var selected int64
		return copyRows(ctx, s, out, old, func(row *history.Row) (keep bool, err error) {
			if r.selects(&old, row) {
				selected++
				if selected == alreadyRead {
					row.Readings = first
				} else if selected > alreadyRead {
					row.Readings, err = r.Read(row, r.before.Imports.Recorded(row))
				}
			}
			return true, err
		})
	})
	if err != nil {
		return err
	}
	file, stored, err := s.openFile(ctx, draft)
	if err != nil {
		return err
	}
	defer stored.Close()
	f.Damaged = false
	return s.writeMerged(ctx, f, []*rowfile.File{file})
}
