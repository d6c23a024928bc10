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
	"time"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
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
// A row belongs to the first import that has it, so undoing a repetition removes nothing. A later import replaces
// the row only if skipping would leave a wrong answer: the row is now raw, or is now meant for a newer device.
//
// Imported rows never share a file with rows from the log, because they expire by the time of their import.
const (
	// smallImportBytes is the size below which a file takes up the rows of further imports on the same day.
	smallImportBytes = 1 << 20
	// maxImportsPerDay limits the imported files of one day. A read of one device opens all of them at once.
	maxImportsPerDay = 16
	// maxImportedFiles keeps imports from pushing other files out of the manifest.
	maxImportedFiles = maxFiles / 2
	// maxImports limits the imports that a manifest describes. Further imports get no description,
	// because dropping an old description would change who sees its rows.
	maxImports = 10_000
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

// Origin describes the import of a staged file.
type Origin struct {
	// Import needs only ID, Name and Raw. Without an ID, the manifest does not describe the import.
	history.Import
	// Created returns when the present device with an ID was created, or 0. It is required with an ID.
	Created func(ctx context.Context, deviceID string) (int64, error)
	// Patience is how long the import waits for its next request, or 0 if this request is the last. Continues says that
	// an earlier request has added rows, so the import must still exist.
	Patience  time.Duration
	Continues bool
}

// Adopt takes step 2 of an import, on the node that records. It returns how many rows were new.
// [Options.Deleted] must know all deletions that were stored before the import began.
// A call that repeats the ID of a recent request returns the same number, on any node.
func (r *Recorder) Adopt(ctx context.Context, request string, staged manifest.File, from Origin) (added int64, err error) {
	if _, ok := manifest.ParseFileName(staged.Name); !ok {
		return 0, fmt.Errorf("%.100q is not the name of a history file", staged.Name)
	}
	return r.edit(ctx, request, func(ctx context.Context, s *session, e *importEdit) (int64, error) {
		defer s.release(staged)
		if err := e.checkWanted(); err != nil {
			return 0, err
		}
		if from.Continues && e.imports.Find(from.ID) == nil {
			return 0, errUndone
		}

		spans, all, err := s.spansOf(ctx, staged)
		if err != nil {
			return 0, err
		}
		e.addedSpans, e.note.Period = spans, history.PeriodOf(all)
		if added, err = s.adopt(ctx, staged, from, e); err != nil {
			return 0, err
		}
		return added, e.announce(ctx) // even if the history already had the rows
	})
}

// edit changes the imports during the tidier's turn, and returns the result of change. If the request
// has been committed before, edit returns the earlier result instead.
func (r *Recorder) edit(ctx context.Context, request string, change func(context.Context, *session, *importEdit) (int64, error)) (rows int64, err error) {
	if s := r.sessionOf(history.Devices); s == nil || s.ctx.Err() != nil {
		if err := r.FlushHistories(ctx); err != nil { // opens a session
			return 0, err
		}
	}
	defer pause.Wake(r.wakeTidier)
	err = r.tidyTurn.do(ctx, func() (err error) {
		s := r.sessionOf(history.Devices)
		if s == nil {
			return ErrSuperseded
		}
		bound, cancel := s.bind(ctx)
		defer cancel()
		if err := s.announceLeftover(bound); err != nil {
			return err
		}
		current, _ := s.manifests()
		if i := slices.IndexFunc(current.Receipts, func(done manifest.Receipt) bool { return done.Request == request }); i >= 0 {
			rows = current.Receipts[i].Rows
			return nil
		}
		now, _ := s.clock()
		e := &importEdit{s: s, imports: current.KeptImports(), note: manifest.Unannounced{Imported: now}, removedSpans: map[string]DeviceSpan{}}
		e.receipt.Request = request
		rows, err = change(bound, s, e)
		s.release(e.written...)
		return err
	})
	return rows, err
}

// rowID identifies an imported row.
type rowID struct {
	key          string
	time, offset int64
}

func idOf(row *history.Row) rowID { return rowID{string(row.Key), row.Time, row.Offset} }

const idColumns = history.Key | history.Time | history.Offset

func (s *session) adopt(ctx context.Context, staged manifest.File, from Origin, e *importEdit) (added int64, err error) {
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
	current, _ := s.manifests()
	im := cmp.Or(e.imports.Find(from.ID), &from.Import)
	if im.Number == 0 && len(e.imports) >= maxImports {
		if from.Raw {
			return 0, fmt.Errorf("%w, because it already lists %d imports; undo an import, or wait until the oldest expires", ErrNoRoom, maxImports)
		}
		im.ID = ""
	}
	if im.Number == 0 && im.ID != "" {
		im.Number, im.Time = current.LastImport+1, e.note.Imported
	}
	devices, created := slices.Sorted(maps.Keys(keys)), map[string]int64{}
	var lookupErr error
	superseded := func(row *history.Row) bool {
		id := idOf(row)
		if !fresh[id] || (from.Raw && row.ImportedAsReading()) {
			return fresh[id]
		}
		if owner := e.imports.Of(row); owner != nil && owner != im && im.ID != "" {
			if _, known := created[id.key]; !known && lookupErr == nil {
				created[id.key], lookupErr = from.Created(ctx, id.key)
			}
			if owner.Time < created[id.key] {
				return true
			}
			owner.Shared = true
		}
		delete(fresh, id)
		return false
	}
	earlier := map[int64][]manifest.File{}
	for _, f := range s.importsOf(days) {
		if f.Purged < deleted.Stamp() { // the purge has stopped at a damaged file
			return 0, errors.New("an imported file of the same days is missing or damaged; run gemello status for its name")
		}
		if f, err = e.remove(ctx, f, devices, superseded); err != nil || lookupErr != nil {
			return 0, cmp.Or(err, lookupErr)
		}
		if f.Rows > 0 {
			earlier[f.Day] = append(earlier[f.Day], f)
		}
	}
	e.await(im, im.Number > current.LastImport, from.Patience)
	if added = int64(len(fresh)); added == 0 {
		return 0, s.commit(ctx, e.apply) // earlier imports are now shared
	}
	buffers := map[int64]*rowfile.Buffer{}
	err = s.eachRow(ctx, staged, rowsOf(nil, history.AllColumns), func(row *history.Row) error {
		if id, day := idOf(row), floor(row.Time, s.o.Day); fresh[id] {
			if delete(fresh, id); buffers[day] == nil {
				buffers[day] = new(rowfile.Buffer)
			}
			row.Partition = history.ImportPartition(im.Number, from.Raw)
			im.Period.Extend(windows.WholeMillisecond(row.Time))
			buffers[day].Add(row)
		}
		return nil
	})
	im.Added += added
	e.receipt.Rows = added
	if im.Number > current.LastImport {
		e.imports = append(e.imports, *im)
	}
	if err == nil {
		err = s.storeImport(ctx, buffers, earlier, deleted.Stamp(), im.Number, e)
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
func (s *session) storeImport(ctx context.Context, rows map[int64]*rowfile.Buffer, earlier map[int64][]manifest.File, purged int64, number int32, e *importEdit) error {
	ctx, end := s.o.begin(ctx, "merge")
	defer end()
	now, uptime := s.clock()
	for _, day := range slices.Sorted(maps.Keys(rows)) {
		inputs := s.o.planAbsorption(earlier[day], now)
		f := manifest.File{Day: day, Level: manifest.Hourly, Uptime: uptime, Imported: now, FirstImport: number, LastImport: number, Purged: purged}
		err := s.writeImport(ctx, &f, rows[day], inputs)
		e.written, e.retired = append(e.written, f), append(e.retired, inputs...)
		if err != nil {
			return err
		}
	}
	current, _ := s.manifests()
	planned := current.Clone()
	e.apply(planned)
	if err := s.checkRoom(ctx, planned); err != nil {
		return err
	}
	return s.commit(ctx, e.apply)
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
		f.FirstImport, f.LastImport = min(f.FirstImport, input.FirstImport), max(f.LastImport, input.LastImport)
	}
	return s.writeMerged(ctx, f, all)
}

// checkRoom returns an error if a manifest with an import would exceed a limit, and so lose its oldest files.
func (s *session) checkRoom(ctx context.Context, m *manifest.Manifest) error {
	var imported int64
	for i := range m.Files {
		if m.Files[i].Imported != 0 {
			imported++
		}
	}
	switch {
	case s.totalBytes(ctx, m) > s.o.MaxBytes:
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
