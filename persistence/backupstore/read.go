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
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/wholefile"
	"github.com/gemello/gemello/persistence/destination"
)

// Reader reads the objects of backups, and compares each with its checksum. One goroutine uses it at a time.
type Reader struct {
	Location
	// Progress gets the bytes that are read.
	Progress io.Writer
	// Salvages makes a restore accept a file of the log that was already damaged on the hub.
	Salvages bool

	buffer   []byte
	stored   objectSet
	verified map[string]Fault // by checksum; an intact object has no error
	damage   knownDamage
}

// Load is like [Location.Load], but adds the damage that the backups loaded before have found in the same files. So a
// caller should load the newest backup first.
func (r *Reader) Load(ctx context.Context, s Summary) (*Backup, error) {
	b, err := r.Location.Load(ctx, s)
	if err == nil {
		r.damage.share(b)
	}
	return b, err
}

// open opens the newest copy of an object, and returns where that is.
func (r *Reader) open(ctx context.Context, sum string) (object *watchedFile, where string, err error) {
	if r.stored == nil {
		stored, err := r.objects(ctx)
		if err != nil {
			return nil, "", err
		}
		r.stored, r.verified = stored, map[string]Fault{}
	}

	name := r.stored.newest(sum).Name
	object, err = watch(ctx, func(ctx context.Context) (destination.File, error) { return r.Files.Open(ctx, name) })
	return object, r.Files.Locate(name), err
}

// read writes the object of a file to w. If the error wraps [ErrDamaged], w may have got wrong bytes.
func (r *Reader) read(ctx context.Context, f *File, w io.Writer) error {
	object, where, err := r.open(ctx, f.Sum)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: its file %s is missing (%s)", ErrDamaged, f.Name, where)
	}
	if err != nil {
		return err
	}
	defer object.Close()

	if r.buffer == nil {
		r.buffer = make([]byte, copyBytes)
	}
	sum := sha256.New()
	switch err := copyFile(io.MultiWriter(sum, w, r.Progress), object, r.buffer, ctx.Err); {
	case object.hasBadSector():
		return fmt.Errorf("%w: the disk cannot read its file %s (%s)", ErrDamaged, f.Name, where)
	case err != nil:
		return fmt.Errorf("cannot copy the file %s from %s: %w", f.Name, where, err)
	case hex.EncodeToString(sum.Sum(nil)) != f.Sum:
		return fmt.Errorf("%w: its file %s does not match its checksum (%s)", ErrDamaged, f.Name, where)
	}

	r.verified[f.Sum] = Fault{}
	return nil
}

// verify is like read, but reads an object only once for all backups.
func (r *Reader) verify(ctx context.Context, f *File) error {
	// An error names its file, and files with the same content share an object.
	if known, isKnown := r.verified[f.Sum]; isKnown && (known.Err == nil || known.File == f.Name) {
		return known.Err
	}

	err := r.read(ctx, f, io.Discard)
	if IsUnreadable(err) {
		r.verified[f.Sum] = Fault{File: f.Name, Err: err}
	}
	return err
}

// Verify returns all files that a backup cannot give back intact.
func (r *Reader) Verify(ctx context.Context, b *Backup) ([]Fault, error) {
	faults := b.Faults()
	for i := range b.Files {
		f := &b.Files[i]
		if f.Damage != "" {
			continue
		}

		if err := r.verify(ctx, f); IsUnreadable(err) {
			faults = append(faults, Fault{File: f.Name, Err: err})
		} else if err != nil {
			return nil, err
		}
	}
	return faults, nil
}

// ReportDamage makes the next backup store the objects again that Verify has found damaged, if the hub still has their
// files. With ofLists, that backup also reads all lists again. ReportDamage writes to the location.
func (r *Reader) ReportDamage(ctx context.Context, ofLists bool) error {
	var sums []string
	if ofLists {
		sums = append(sums, suspectLists)
	}
	for sum, fault := range r.verified {
		if errors.Is(fault.Err, ErrDamaged) && len(r.stored[sum]) > 0 { // a backup notices a missing object by itself
			sums = append(sums, sum)
		}
	}
	return r.suspect(ctx, sums)
}

// Rehearse is like [Reader.Extract], but writes nothing.
func (r *Reader) Rehearse(ctx context.Context, b *Backup, hubKey []byte) (omitted []Fault, err error) {
	return r.restore(b, hubKey, func(f *File) error { return r.verify(ctx, f) })
}

// Extract writes the files of a backup into a directory, and makes them durable. It leaves out the dispensable files
// that are damaged, and returns them. If hubKey is nil, it also leaves out the sealed files.
func (r *Reader) Extract(ctx context.Context, b *Backup, hubKey []byte, dir string) (omitted []Fault, err error) {
	folders := map[string]bool{}
	omitted, err = r.restore(b, hubKey, func(f *File) error {
		name := filepath.Clean(filepath.FromSlash(f.Name))
		for folder := name; folder != "."; {
			folder = filepath.Dir(folder)
			folders[folder] = true
		}
		return r.extract(ctx, f, hubKey, filepath.Join(dir, name))
	})
	if err != nil {
		return nil, err
	}

	for name := range folders {
		if err := wholefile.SyncDir(filepath.Join(dir, name)); err != nil {
			return nil, err
		}
	}
	return omitted, nil
}

// restore calls take for each file that a restore needs, and decides what a damaged file costs.
func (r *Reader) restore(b *Backup, hubKey []byte, take func(*File) error) (omitted []Fault, _ error) {
	for _, fault := range b.Faults() {
		if IsDispensable(fault.File) {
			omitted = append(omitted, fault)
		} else if !r.Salvages {
			return nil, fault.Err
		}
	}

	for i := range b.Files {
		f := &b.Files[i]
		isOmitted := f.Damage != "" && IsDispensable(f.Name)
		if isOmitted || (f.Sealed && hubKey == nil) {
			continue
		}

		// An archived object is not lost, so a restore must not go on without it.
		if err := take(f); errors.Is(err, ErrDamaged) && IsDispensable(f.Name) {
			omitted = append(omitted, Fault{File: f.Name, Err: err})
		} else if err != nil {
			return nil, err
		}
	}
	return omitted, nil
}

// extract leaves no file behind if it fails.
func (r *Reader) extract(ctx context.Context, f *File, hubKey []byte, path string) error {
	if strings.HasSuffix(f.Name, "/") {
		return os.MkdirAll(path, 0o700)
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}

	if f.Sealed {
		err = r.unseal(ctx, f, hubKey, file)
	} else {
		err = r.read(ctx, f, file)
	}
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
		return cmp.Or(os.Remove(path), err)
	}
	if f.Modified == 0 {
		return nil
	}

	// An upload keeps its properties only as long as it keeps its time.
	return os.Chtimes(path, time.Time{}, time.Unix(0, f.Modified))
}

func (r *Reader) unseal(ctx context.Context, f *File, hubKey []byte, w io.Writer) error {
	sealer, err := credential.NewSealer(hubKey, rand.Reader)
	if err != nil {
		return err
	}
	var sealed bytes.Buffer
	if err := r.read(ctx, f, &sealed); err != nil {
		return err
	}

	secret, err := sealer.Open(sealed.Bytes(), sealContext(f.Name))
	if err != nil {
		return fmt.Errorf("cannot unseal the file %s: %w", f.Name, err)
	}
	_, err = w.Write(secret)
	return err
}
