package backupstore

import (
	"bytes"
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"maps"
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
	// Backup has all fields but Version, Number, KeyID, Files and Missing, which Write sets.
	Backup  *Backup
	Sources []Source
	HubKey  []byte

	// CheckRoom returns an error if the location cannot take some more bytes. Write calls it before it stores anything.
	CheckRoom func(bytes int64) error
	// Proceed can end the backup with an error. Write calls it after every few MiB.
	Proceed func() error
}

// Written says what a backup has done at its location.
type Written struct {
	Bytes int64 // that the location lacked
	// Replaced counts the objects of the previous backup that were damaged or had vanished, and were stored again.
	Replaced int

	damaged       map[string]bool // the checksums of the objects that remain damaged
	suspectsLists bool
}

// Write adds a backup to a location that the hub has claimed. After an error, the next backup reuses the objects that
// were stored, or [Catalog.Sweep] removes them.
//
// It copies one file at a time, so that a small node keeps a processor for its devices.
func (l Location) Write(ctx context.Context, o WriteOptions) (Written, error) {
	w := &writer{Location: l, WriteOptions: o, buffer: make([]byte, copyBytes), Written: Written{damaged: map[string]bool{}}}
	err := w.run(ctx)
	return w.Written, err
}

var (
	errVanished  = errors.New("the file no longer exists")
	errBadSector = errors.New("the disk cannot read the file")
)

// writer is the state of one call of [Location.Write].
type writer struct {
	Location
	WriteOptions
	Written
	buffer []byte

	stored   objectSet
	withheld map[string]bool // the checksums of the objects that the location does not give out now
	previous map[string]bool // those of the previous backup's objects
	known    map[string]File // the files of the previous backup whose modification times can be trusted
}

func (w *writer) run(ctx context.Context) error {
	if err := w.begin(ctx); err != nil {
		return err
	}
	if err := w.CheckRoom(w.leastToAdd()); err != nil {
		return err
	}

	b := w.Backup
	for i := range w.Sources {
		s := &w.Sources[i]
		f, err := w.store(ctx, s)
		hasVanished := s.MayVanish && errors.Is(err, errVanished)

		switch {
		case hasVanished && !s.IsNeeded: // its owner has deleted it
		case hasVanished || (errors.Is(err, errBadSector) && IsDispensable(s.Name)):
			b.Missing = append(b.Missing, s.Name)
		case err != nil:
			return fmt.Errorf("cannot back up the file %s: %w", s.Name, err)
		default:
			b.Files = append(b.Files, f)
		}
	}
	return w.finish(ctx)
}

// begin finds out what the location has.
func (w *writer) begin(ctx context.Context) (err error) {
	if err := w.Files.Prepare(ctx, ""); err != nil { // removes what a killed node was writing
		return err
	}
	w.stored, err = w.objects(ctx)
	if err != nil {
		return err
	}
	lists, err := w.lists(ctx)
	if err != nil {
		return err
	}

	var last destination.Info
	if len(lists) > 0 {
		last = lists[len(lists)-1]
	}
	w.Backup.Version, w.Backup.Number, w.Backup.KeyID = formatVersion, numberOf(last.Name)+1, sign(w.HubKey, nil)
	if err := w.checkObjects(ctx, last.Modified); err != nil {
		return err
	}

	w.known, w.previous = map[string]File{}, map[string]bool{}
	previous, err := w.newest(ctx, lists)
	if previous == nil || previous.CheckKey(w.HubKey) != nil {
		return err
	}
	for _, f := range previous.Files {
		w.previous[f.Sum] = true

		// A damaged file is read again each time, because its owner may have put a good copy in its place.
		isOld := f.Modified != 0 && f.Modified < previous.Created.Add(-coarsestClock).UnixNano()
		if isOld && f.Damage == "" {
			w.known[f.Name] = f
		}
	}
	return nil
}

// checkObjects reads the objects that are suspects or have changed since the previous backup, by the location's clock,
// and a share of the others, against decay. Otherwise one bad object would spoil all later backups.
func (w *writer) checkObjects(ctx context.Context, previous time.Time) error {
	suspects, err := w.suspects(ctx)
	if err != nil {
		return err
	}

	w.withheld, w.suspectsLists = map[string]bool{}, suspects[suspectLists]
	reader := Reader{Location: w.Location, Progress: io.Discard, buffer: w.buffer, stored: w.stored, verified: map[string]Fault{}}
	for sum := range w.stored {
		object := w.stored.newest(sum)
		hasTurn := int64(crc32.ChecksumIEEE([]byte(sum)))%checkedWithin == w.Backup.Number%checkedWithin
		if isDoubted := suspects[sum] || hasTurn || object.Modified.After(previous); !isDoubted {
			continue
		}

		switch err := reader.read(ctx, &File{Name: object.Name, Sum: sum}, io.Discard); {
		case errors.Is(err, ErrDamaged):
			w.damaged[sum] = true
		case IsUnreadable(err) || errors.Is(err, destination.ErrRefused) || errors.Is(err, fs.ErrPermission):
			w.withheld[sum] = true
		case err != nil:
			return err
		}
	}
	return nil
}

// has reports whether the location has a usable object for a file.
func (w *writer) has(f *File) bool {
	object := w.stored.newest(f.Sum)
	return object.Size == f.Size && !object.Archived && !w.withheld[f.Sum] && !w.damaged[f.Sum]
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
	for sum := range w.stored {
		sizes[w.stored.newest(sum).Size] = true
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
	known, isUnchanged := w.unchanged(s)
	needsCheck := s.Check != nil && !known.Checked
	if isUnchanged && !needsCheck && w.has(&known) {
		return known, nil
	}

	content, err := watch(ctx, func(ctx context.Context) (destination.File, error) { return w.open(ctx, s) })
	if err != nil {
		return File{}, err
	}
	defer content.Close()

	f := File{Name: s.Name, Size: content.Size(), Sealed: s.Secret, Checked: s.Check != nil}
	if !s.Modified.IsZero() {
		f.Modified = s.Modified.UnixNano()
	}
	f.Sum, err = w.copy(ctx, io.Discard, content)
	if content.hasBadSector() {
		return f, fmt.Errorf("%w: %w", errBadSector, err)
	}
	if err != nil {
		return f, err
	}

	damage, err := content.findDamage(s.Check)
	if damage != nil {
		f.Damage = fmt.Sprintf("%.200s", damage)
	}
	if err != nil || w.has(&f) {
		return f, err
	}
	return f, w.upload(ctx, &f, content)
}

// upload stores the object of a file. It replaces only a copy that is damaged.
func (w *writer) upload(ctx context.Context, f *File, content destination.File) error {
	object := w.stored.newest(f.Sum)
	name, isIntact := object.Name, object.Archived || w.withheld[f.Sum]
	if isIntact {
		name = nextCopy(name)
	}

	name, err := w.put(ctx, name, nextCopy(name), "application/octet-stream", func(to io.Writer) error {
		sum, err := w.copy(ctx, to, content)
		if err == nil && sum != f.Sum {
			return errors.New("the file has changed while it was being read; if this repeats, check the disk and the memory")
		}
		return err
	})
	if err != nil {
		return err
	}

	w.stored[f.Sum] = []destination.Info{{Name: name, Size: f.Size}}
	delete(w.damaged, f.Sum)
	delete(w.withheld, f.Sum)
	w.Bytes += f.Size
	if w.previous[f.Sum] && !isIntact {
		w.Replaced++
	}
	return nil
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
	sealed, err := seal(w.HubKey, s.Name, secret.Bytes())
	return memoryFile{bytes.NewReader(sealed)}, err
}

// seal derives the nonce from the file. The same file then gives the same object, which a later backup can store again
// for the earlier ones. Different files still get different nonces.
func seal(hubKey []byte, name string, secret []byte) ([]byte, error) {
	nonce := hmac.New(sha256.New, hubKey)
	fmt.Fprintf(nonce, "gemello backup nonce\x00%s\x00%s", name, secret)

	sealer, err := credential.NewSealer(hubKey, bytes.NewReader(nonce.Sum(nil)))
	if err != nil {
		return nil, err
	}
	return sealer.Seal(secret, sealContext(name))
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

	w.renewSuspects(ctx)

	err = w.Files.Put(ctx, b.name(), "application/gzip", func(to io.Writer) error { return b.encode(to, w.HubKey) })
	if errors.Is(err, destination.ErrRefused) {
		// A locked bucket refuses the repetition of an upload whose answer was lost.
		if stored, _ := w.load(ctx, b.name()); stored != nil && stored.Created.Equal(b.Created) {
			return nil
		}
	}
	return err
}

// renewSuspects leaves a note for each object that remains damaged, and no other. A backup does not depend on the
// notes, so it ignores their errors.
func (w *writer) renewSuspects(ctx context.Context) {
	suspects, _ := w.suspects(ctx)
	for sum := range suspects {
		if !w.damaged[sum] {
			_ = w.Files.Remove(ctx, suspectsFolder+sum)
		}
	}
	_ = w.suspect(ctx, slices.Collect(maps.Keys(w.damaged)))
}
