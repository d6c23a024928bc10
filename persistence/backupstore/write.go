package backupstore

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"slices"
	"time"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/persistence/destination"
)

// coarsestClock is the largest step of a file system's modification times. A file can change again within that step
// without getting another time.
const coarsestClock = 2 * time.Second

// checkedWithin is the number of backups within which each object is read once. With hourly backups, that is a week.
const checkedWithin = 7 * 24

// WriteOptions say what [Location.Write] stores. All fields are required.
type WriteOptions struct {
	// Backup has all fields but Version, Number, KeyID and Files, which Write sets.
	Backup  *Backup
	Sources []Source
	HubKey  []byte

	// CheckRoom returns an error if the location cannot take some more bytes. Write calls it before it stores anything.
	CheckRoom func(bytes int64) error
	// Proceed can end the backup with an error. Write calls it after every few MiB.
	Proceed func() error
}

// Write adds a backup to a location that the hub has claimed, and returns how many bytes it has added. After an
// error, the next backup reuses the objects that were stored, or [Location.Sweep] removes them.
//
// It copies one file at a time, so that a small node keeps a processor for its devices.
func (l Location) Write(ctx context.Context, o WriteOptions) (added int64, err error) {
	w := &writer{Location: l, WriteOptions: o, buffer: make([]byte, copyBytes)}
	if err := w.begin(ctx); err != nil {
		return 0, err
	}
	if err := o.CheckRoom(w.leastToAdd()); err != nil {
		return 0, err
	}

	for i := range o.Sources {
		s := &o.Sources[i]
		switch f, err := w.store(ctx, s); {
		case s.MayVanish && errors.Is(err, errVanished):
		case err != nil:
			return w.added, fmt.Errorf("cannot back up the file %s: %w", s.Name, err)
		default:
			o.Backup.Files = append(o.Backup.Files, f)
		}
	}
	return w.added, w.finish(ctx)
}

var errVanished = errors.New("the file no longer exists")

// writer is the state of one call of [Location.Write].
type writer struct {
	Location
	WriteOptions
	sealer *credential.Sealer
	buffer []byte

	stored  map[string]destination.Info // the objects
	doubted map[string]bool             // those that must be read before they are reused
	known   map[string]File             // the files of the previous backup whose modification times can be trusted
	added   int64
}

// begin finds out what the location has.
func (w *writer) begin(ctx context.Context) (err error) {
	w.sealer, err = credential.NewSealer(w.HubKey, rand.Reader)
	if err != nil {
		return err
	}
	if err := w.Files.Prepare(ctx, ""); err != nil { // removes what a killed node was writing
		return err
	}
	w.stored, err = w.objects(ctx)
	if err != nil {
		return err
	}

	previous, highest, err := w.newest(ctx)
	if err != nil {
		return err
	}
	w.Backup.Version, w.Backup.Number, w.Backup.KeyID = formatVersion, highest+1, sign(w.HubKey, nil)
	if err := w.doubt(ctx); err != nil {
		return err
	}

	w.known = map[string]File{}
	if previous == nil || previous.CheckKey(w.HubKey) != nil {
		return nil
	}
	for _, f := range previous.Files {
		if f.Modified != 0 && f.Modified < previous.Created.Add(-coarsestClock).UnixNano() {
			w.known[f.Name] = f
		}
	}
	return nil
}

// has reports whether the location has the object of a file.
func (w *writer) has(f *File) bool {
	object, found := w.stored[f.object()]
	return found && object.Size == f.Size
}

// doubt chooses the objects that this backup checks: those that have changed since the previous backup, and a share
// of the others, against decay. Otherwise one bad object would spoil all later backups.
func (w *writer) doubt(ctx context.Context) error {
	lists, err := w.Files.List(ctx, listsFolder)
	var previous time.Time // by the location's clock
	if len(lists) > 0 {
		previous = lists[len(lists)-1].Modified
	}

	w.doubted = map[string]bool{}
	for name, object := range w.stored {
		hasTurn := int64(crc32.ChecksumIEEE([]byte(name)))%checkedWithin == w.Backup.Number%checkedWithin
		w.doubted[name] = hasTurn || object.Modified.After(previous)
	}
	return err
}

// canReuse is like has, but reads an object that is in doubt.
func (w *writer) canReuse(ctx context.Context, f *File) bool {
	if name := f.object(); w.has(f) && w.doubted[name] {
		w.doubted[name] = false

		// After any error, storing the object again does no harm.
		reader := Reader{Location: w.Location, Progress: io.Discard, buffer: w.buffer}
		if reader.read(ctx, f, io.Discard) != nil {
			delete(w.stored, name)
		}
	}
	return w.has(f)
}

// unchanged returns the file of the previous backup that a source still is. That saves reading the whole hub each hour.
func (w *writer) unchanged(s *Source) (File, bool) {
	f, found := w.known[s.Name]
	hasSameSize := f.Size == s.Size || f.Sealed // sealing adds bytes
	return f, found && hasSameSize && f.Modified == s.Modified.UnixNano()
}

// leastToAdd returns the size of the sources that the location certainly lacks.
func (w *writer) leastToAdd() (total int64) {
	sizes := map[int64]bool{}
	for _, object := range w.stored {
		sizes[object.Size] = true
	}

	for i := range w.Sources {
		if s := &w.Sources[i]; !sizes[s.Size] {
			total += s.Size
		}
	}
	return total
}

// store makes sure that the location has the object for a source.
func (w *writer) store(ctx context.Context, s *Source) (File, error) {
	if f, ok := w.unchanged(s); ok && w.canReuse(ctx, &f) {
		return f, nil
	}

	content, err := w.open(ctx, s)
	if err != nil {
		return File{}, err
	}
	defer content.Close()

	f := File{Name: s.Name, Size: content.Size(), Sealed: s.Secret}
	if !s.Modified.IsZero() {
		f.Modified = s.Modified.UnixNano()
	}
	f.Sum, err = w.copy(ctx, io.Discard, content)
	if err != nil || w.canReuse(ctx, &f) {
		return f, err
	}

	err = w.Files.Put(ctx, f.object(), "application/octet-stream", func(to io.Writer) error {
		sum, err := w.copy(ctx, to, content)
		if err == nil && sum != f.Sum {
			return errors.New("the file has changed while it was being read; if this repeats, check the disk and the memory")
		}
		return err
	})
	if err == nil {
		w.stored[f.object()] = destination.Info{Size: f.Size}
		w.added += f.Size
	}
	return f, err
}

// open returns the content of the object for a source.
func (w *writer) open(ctx context.Context, s *Source) (destination.File, error) {
	content, err := s.Open(ctx)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, errVanished
	case err != nil || !s.Secret:
		return content, err
	}
	defer content.Close()

	var secret bytes.Buffer
	if err := copyFile(&secret, content, w.buffer, ctx.Err); err != nil {
		return nil, err
	}
	sealed, err := w.sealer.Seal(secret.Bytes(), sealContext(s.Name))
	return memoryFile{bytes.NewReader(sealed)}, err
}

func sealContext(name string) string { return "backup/" + name }

// copy writes a file, and returns its checksum.
func (w *writer) copy(ctx context.Context, to io.Writer, content destination.File) (string, error) {
	sum := sha256.New()
	err := copyFile(io.MultiWriter(sum, to), content, w.buffer, func() error { return cmp.Or(ctx.Err(), w.Proceed()) })
	return hex.EncodeToString(sum.Sum(nil)), err
}

// finish writes the list. A backup can take hours, in which another disk may have been mounted, or another hub may
// have taken the location.
func (w *writer) finish(ctx context.Context) (err error) {
	b := w.Backup
	if err := w.Claim(ctx, b.Owner); err != nil {
		return err
	}
	w.stored, err = w.objects(ctx)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(b.Files, func(f File) bool { return !w.has(&f) }) {
		return fmt.Errorf("files have disappeared from %s during the backup; check that nothing else writes there, and try again", w.Files.Locate(""))
	}

	return w.Files.Put(ctx, b.name(), "application/gzip", func(to io.Writer) error { return b.encode(to, w.HubKey) })
}
