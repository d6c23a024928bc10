package backupstore

import (
	"bytes"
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
)

// Reader reads the objects of backups, and compares each with its checksum. One goroutine uses it at a time.
type Reader struct {
	Location
	// Progress gets the bytes that are read.
	Progress io.Writer

	buffer   []byte
	verified map[string]error // by object
}

// read writes the object of a file to w. If the error wraps [ErrDamaged], w has got wrong bytes.
func (r *Reader) read(ctx context.Context, f *File, w io.Writer) error {
	where := r.Files.Locate(f.object())
	object, err := r.Files.Open(ctx, f.object())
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
	if err := copyFile(io.MultiWriter(sum, w, r.Progress), object, r.buffer, ctx.Err); err != nil {
		return fmt.Errorf("cannot copy the file %s from %s: %w", f.Name, where, err)
	}

	if hex.EncodeToString(sum.Sum(nil)) != f.Sum {
		return fmt.Errorf("%w: its file %s does not match its checksum (%s)", ErrDamaged, f.Name, where)
	}
	return nil
}

// Verify returns an error for each damaged file of a backup. It reads an object only once for all backups.
func (r *Reader) Verify(ctx context.Context, b *Backup) (damage []error, err error) {
	if r.verified == nil {
		r.verified = map[string]error{}
	}

	for i := range b.Files {
		f := &b.Files[i]
		err, known := r.verified[f.Sum]
		if !known {
			err = r.read(ctx, f, io.Discard)
			r.verified[f.Sum] = err
		}

		switch {
		case errors.Is(err, ErrDamaged):
			damage = append(damage, err)
		case err != nil:
			return nil, err
		}
	}
	return damage, nil
}

// Extract writes the files of a backup into a directory, and makes them durable.
func (r *Reader) Extract(ctx context.Context, b *Backup, hubKey []byte, dir string) error {
	sealer, err := credential.NewSealer(hubKey, rand.Reader)
	if err != nil {
		return err
	}

	folders := map[string]bool{}
	for i := range b.Files {
		f := &b.Files[i]
		name := filepath.Clean(filepath.FromSlash(f.Name))
		if err := r.extract(ctx, f, sealer, filepath.Join(dir, name)); err != nil {
			return err
		}

		for name != "." {
			name = filepath.Dir(name)
			folders[name] = true
		}
	}

	for name := range folders {
		if err := wholefile.SyncDir(filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	return nil
}

func (r *Reader) extract(ctx context.Context, f *File, sealer *credential.Sealer, path string) error {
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
		err = r.unseal(ctx, f, sealer, file)
	} else {
		err = r.read(ctx, f, file)
	}
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil || f.Modified == 0 {
		return err
	}

	// An upload keeps its properties only as long as it keeps its time.
	return os.Chtimes(path, time.Time{}, time.Unix(0, f.Modified))
}

func (r *Reader) unseal(ctx context.Context, f *File, sealer *credential.Sealer, w io.Writer) error {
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
