package recorder

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/history"
)

// An import adds rows to the history of the devices, past the log. It takes two steps:
//
//  1. Any node stores the rows as a staged file in the folder of recent files. No manifest ever lists that
//     file, so the sweep removes it like the leftover of a failed copy.
//  2. The node that records adopts the rows. It leaves out those that an imported file already has, writes
//     a file for each day, and commits these files at once.
//
// Repeating an import is therefore safe at any point. A list of imported files would be cheaper, but would
// miss a file that has grown, and would have to follow expiry and deletions.
//
// Imported rows never share a file with rows from the log, because they expire by the time of their import.
const (
	// smallImportBytes is the size below which a file takes up the rows of further imports on the same day.
	smallImportBytes = 1 << 20
	// maxImportsPerDay limits the imported files of one day. A read of one device opens all of them at once.
	maxImportsPerDay = 16
	// maxImportedFiles keeps imports from pushing other files out of the manifest.
	maxImportedFiles = maxFiles / 2
)

var (
	// ErrNotBegun means that the history has no manifest yet. A flush creates one.
	ErrNotBegun = errors.New("the history has not begun yet")
	// ErrNoRoom is wrapped by the error of an import that would make the history delete other rows.
	ErrNoRoom = errors.New("the history has no room for the readings")
)

// Stage takes step 1 of an import. Rows with the same key, time and offset count as one row. The caller
// must call release when the import has ended, unless Stage fails.
func (r *Recorder) Stage(ctx context.Context, rows *rowfile.Buffer) (staged manifest.File, release func(), err error) {
	m, _, err := r.o.Store.Load(ctx, history.Devices)
	if m == nil { // a file without a manifest would look like a history that has lost its manifests
		return staged, nil, cmp.Or(err, ErrNotBegun)
	}
	staged.Name = m.NewFileName()
	pin := r.o.Store.Pin(history.Devices)
	pin.Narrow([]manifest.File{staged})
	err = r.o.Store.Files().Put(ctx, manifest.Folder(history.Devices)+staged.Name, parquetType, func(w io.Writer) (err error) {
		staged.Summary, err = rows.Write(w)
		return err
	})
	if err != nil {
		pin.Release()
		return staged, nil, fmt.Errorf("cannot write a history file: %w", err)
	}
	return staged, pin.Release, nil
}

// Adopt takes step 2 of an import, on the node that records. It returns how many rows were new.
// [Options.Deleted] must know all deletions that were stored before the import began.
func (r *Recorder) Adopt(ctx context.Context, staged manifest.File) (added int64, err error) {
	if _, ok := manifest.ParseFileName(staged.Name); !ok {
		return 0, fmt.Errorf("%.100q is not the name of a history file", staged.Name)
	}
	if s := r.sessionOf(history.Devices); s == nil || s.ctx.Err() != nil {
		if err := r.Flush(ctx); err != nil { // opens a session
			return 0, err
		}
	}
	defer pause.Wake(r.wakeTidier)
	err = r.tidyTurn.do(ctx, func() (err error) {
		s := r.sessionOf(history.Devices)
		if s == nil {
			return errSuperseded
		}
		defer s.release(staged)
		bound, cancel := s.bind(ctx)
		defer cancel()
		added, err = s.adoptAndAnnounce(bound, staged)
		return err
	})
	return added, err
}

// rowID identifies an imported row.
type rowID struct {
	key          string
	time, offset int64
}

func idOf(row *history.Row) rowID { return rowID{string(row.Key), row.Time, row.Offset} }

const idColumns = history.Key | history.Time | history.Offset

func (s *session) adopt(ctx context.Context, staged manifest.File, note manifest.Unannounced) (added int64, err error) {
	deleted, err := s.o.Deleted()
	if err != nil {
		return 0, err
	}
	fresh, keys, days := map[rowID]bool{}, map[string]bool{}, map[int64]bool{}
	err = s.eachRow(ctx, staged, rowsOf(nil, idColumns), func(row *history.Row) error {
		id := idOf(row)
		fresh[id], keys[id.key], days[floor(row.Time, s.o.Day)] = true, true, true
		return nil
	})
	if err != nil {
		return 0, err
	}
	// Deleted rows must neither pass for duplicates, nor get into a file that counts as purged.
	unpurged := slices.DeleteFunc(s.importsOf(days), func(f manifest.File) bool { return f.Purged >= deleted.Stamp() })
	if len(unpurged) > 0 {
		if err := s.purge(ctx, unpurged, deleted); err != nil {
			return 0, err
		}
	}
	filter := rowsOf(slices.Sorted(maps.Keys(keys)), idColumns)
	earlier := map[int64][]manifest.File{}
	for _, f := range s.importsOf(days) {
		if f.Purged < deleted.Stamp() { // the purge has stopped at a damaged file
			return 0, errors.New("an imported file of the same days is missing or damaged; run gemello status for its name")
		}
		earlier[f.Day] = append(earlier[f.Day], f)
		if err := s.eachRow(ctx, f, filter, func(row *history.Row) error { delete(fresh, idOf(row)); return nil }); err != nil {
			return 0, err
		}
	}
	if added = int64(len(fresh)); added == 0 {
		return 0, nil
	}
	buffers := map[int64]*rowfile.Buffer{}
	err = s.eachRow(ctx, staged, rowsOf(nil, history.AllColumns), func(row *history.Row) error {
		if id, day := idOf(row), floor(row.Time, s.o.Day); fresh[id] {
			if delete(fresh, id); buffers[day] == nil {
				buffers[day] = new(rowfile.Buffer)
			}
			buffers[day].Add(row)
		}
		return nil
	})
	if err == nil {
		err = s.storeImport(ctx, buffers, earlier, deleted.Stamp(), note)
	}
	if err != nil {
		return 0, err
	}
	s.metrics.imported.WithLabelValues(s.source).Add(float64(added))
	return added, nil
}

// importsOf returns the imported files of some days.
func (s *session) importsOf(days map[int64]bool) []manifest.File {
	current, _ := s.manifests()
	return slices.DeleteFunc(slices.Clone(current.Files), func(f manifest.File) bool { return f.Imported == 0 || !days[f.Day] })
}

// storeImport writes and commits the new rows of each day. earlier has the imported files by day, which
// have all been purged up to the stamp purged.
func (s *session) storeImport(ctx context.Context, rows map[int64]*rowfile.Buffer, earlier map[int64][]manifest.File, purged int64, note manifest.Unannounced) error {
	ctx, end := s.o.begin(ctx, "merge")
	defer end()
	now, uptime := s.clock()
	var files, absorbed []manifest.File
	defer func() { s.release(files...) }()
	for _, day := range slices.Sorted(maps.Keys(rows)) {
		inputs := s.o.planAbsorption(earlier[day], now)
		files, absorbed = append(files, manifest.File{Day: day, Level: manifest.Hourly, Uptime: uptime, Imported: now, Purged: purged}), append(absorbed, inputs...)
		if err := s.writeImport(ctx, &files[len(files)-1], rows[day], inputs); err != nil {
			return err
		}
	}
	change := func(m *manifest.Manifest) {
		for _, f := range absorbed {
			m.Retire(f)
		}
		m.Files = append(m.Files, files...)
		m.Unannounced = note
	}
	current, _ := s.manifests()
	planned := current.Clone()
	change(planned)
	if err := s.checkRoom(ctx, planned); err != nil {
		return err
	}
	return s.commit(ctx, change)
}

// planAbsorption returns the imported files of one day that are merged with new rows. Their rows are then
// kept as long as the new rows, so a file that was imported before today is taken only if the day has
// too many files.
func (o *Options) planAbsorption(files []manifest.File, now int64) (inputs []manifest.File) {
	if len(files) >= maxImportsPerDay {
		bySize := func(a, b manifest.File) int { return cmp.Compare(a.Bytes, b.Bytes) }
		return slices.SortedStableFunc(slices.Values(files), bySize)[:maxImportsPerDay/4]
	}
	for _, f := range files {
		if f.Bytes < smallImportBytes && floor(f.Imported, o.Day) == floor(now, o.Day) {
			inputs = append(inputs, f)
		}
	}
	return inputs
}

// writeImport writes a file with new rows and the rows of other files.
func (s *session) writeImport(ctx context.Context, f *manifest.File, rows *rowfile.Buffer, inputs []manifest.File) error {
	var encoded bytes.Buffer
	summary, err := rows.Write(&encoded)
	if err != nil {
		return err
	}
	own := manifest.File{Summary: summary}
	own.Top.Device, own.Top.Percent = rows.TopKey()
	f.Top = manifest.TopSender(append([]manifest.File{own}, inputs...))
	first, err := rowfile.Open("with the new rows", bytes.NewReader(encoded.Bytes()), summary)
	if err != nil {
		return err
	}
	all := []*rowfile.File{first}
	for _, input := range inputs {
		file, stored, err := s.openFile(ctx, input)
		if err != nil {
			return err
		}
		defer stored.Close()
		all = append(all, file)
	}
	return s.writeMerged(ctx, f, all)
}

// checkRoom returns an error if a manifest with an import would exceed a limit, and so lose its oldest files.
func (s *session) checkRoom(ctx context.Context, m *manifest.Manifest) error {
	var total, imported int64
	for _, other := range append(s.otherManifests(ctx), m) {
		_, size := other.Size()
		total += size
	}
	for i := range m.Files {
		if m.Files[i].Imported != 0 {
			imported++
		}
	}
	switch {
	case total > s.o.MaxBytes:
		return fmt.Errorf("%w, because it would exceed history.max_bytes and delete its oldest messages; raise that setting", ErrNoRoom)
	case imported > maxImportedFiles || len(m.Files) > maxFiles:
		return fmt.Errorf("%w, because each day needs a file, and imports may have %d files in all; import fewer days", ErrNoRoom, maxImportedFiles)
	}
	return nil
}

// settleImports makes the imported files final that no import has changed for a while, and reports whether
// there were any. Without the wait, a series of imports would keep replacing files in the folders of days.
func (s *session) settleImports(ctx context.Context, current *manifest.Manifest, force bool) (bool, error) {
	_, uptime := s.clock()
	settled := func(f manifest.File) bool {
		return f.Imported != 0 && f.Level != manifest.Final && (force || uptime-f.Uptime >= s.o.Hour.Milliseconds()/6)
	}
	if !slices.ContainsFunc(current.Files, settled) {
		return false, nil
	}
	return true, s.commit(ctx, func(m *manifest.Manifest) {
		for i, f := range m.Files {
			if settled(f) {
				m.Files[i].Level = manifest.Final
			}
		}
	})
}
