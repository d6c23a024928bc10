package store

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"

	"github.com/gemello/gemello/persistence/disk"
)

// Part is content on the disk that has no name yet. It becomes a blob or a block, or goes with
// Discard; discarding one that has become something does nothing.
type Part struct {
	Size int64

	store    *Store
	ref      Ref   // whose quota it counts in
	reserved int64 // of that quota, until it is used or discarded
	name     string
	once     sync.Once
}

// Discard deletes the part unless it was used.
func (p *Part) Discard() {
	p.once.Do(func() {
		p.store.release(p.ref, p.reserved)
		if err := p.store.root.Remove(p.name); err != nil {
			p.store.log.Warn("cannot remove an unused temporary file; the daily cleanup will retry", "err", err)
		}
	})
}

// used says that the part's file has another name, or is left to the sweep.
func (p *Part) used() { p.once.Do(func() { p.store.release(p.ref, p.reserved) }) }

// newPart names a file for what is being written.
func newPart(suffix string) string { return partsDir + rand.Text() + suffix }

// Write puts exactly size bytes of r on the disk, for a blob or a block of it.
func (s *Store) Write(ctx context.Context, ref Ref, r io.Reader, size int64) (*Part, error) {
	if err := s.checkDestination(ref); err != nil {
		return nil, err
	}
	return s.write(ctx, ref, size, 0, func(f *os.File) error {
		n, err := io.Copy(f, io.LimitReader(r, size))
		if err == nil && n < size {
			err = fmt.Errorf("%w: received only %d of %d bytes", io.ErrUnexpectedEOF, n, size)
		}
		return err
	})
}

// checkDestination returns an error if a new blob cannot have this name or container.
func (s *Store) checkDestination(ref Ref) error {
	if err := ref.CheckNew(); err != nil {
		return err
	}
	_, err := s.Container(ref.Container)
	return err
}

// maxSize bounds a blob when Options.MaxFile does not, so that sums of sizes can't overflow.
const maxSize = 1 << 50

// chunk is how much room is asked for at a time where nobody knows how much will come.
const chunk = 4 << 20

// WriteAll is Write for a content whose size is not known.
func (s *Store) WriteAll(ctx context.Context, ref Ref, r io.Reader) (*Part, error) {
	p, err := s.Write(ctx, ref, r, 0)
	if err != nil {
		return nil, err
	}
	f, err := s.root.OpenFile(p.name, os.O_WRONLY, 0)
	if err == nil {
		err = errors.Join(s.grow(ctx, p, f, r), f.Sync(), f.Close())
	}
	if err != nil {
		p.Discard()
		return nil, err
	}
	return p, nil
}

func (s *Store) grow(ctx context.Context, p *Part, f *os.File, r io.Reader) error {
	for {
		if err := ctx.Err(); err != nil {
			return err
		}
		if s.o.MaxFile > 0 && p.Size >= s.o.MaxFile {
			return fmt.Errorf("%w: the maximum file size is %s", ErrTooLarge, disk.Size(s.o.MaxFile))
		}
		if err := s.admit(p.ref, chunk, chunk); err != nil {
			return err
		}
		n, err := io.CopyN(f, r, chunk)
		s.written(chunk)
		p.Size += n
		s.release(p.ref, p.reserved+chunk-cost(p.Size))
		p.reserved = cost(p.Size)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// admit reserves quota for a blob and announces size bytes to the disk, or does neither.
func (s *Store) admit(ref Ref, size, quota int64) error {
	if err := s.reserve(ref, quota); err != nil {
		return err
	}
	err := s.announce(size)
	if err != nil {
		s.release(ref, quota)
	}
	return err
}

// write makes a synced part of size bytes. Freed is the cost of what the part is going to replace,
// for which it needs room on the disk but no quota.
func (s *Store) write(ctx context.Context, ref Ref, size, freed int64, fill func(*os.File) error) (_ *Part, err error) {
	if most := cmp.Or(s.o.MaxFile, maxSize); size > most {
		return nil, fmt.Errorf("the file has %s, but the maximum file size is %s%.0w", disk.Size(size), disk.Size(most), ErrTooLarge)
	}
	p := &Part{Size: size, store: s, ref: ref, reserved: max(0, cost(size)-freed), name: newPart("")}
	if err := s.admit(ref, size, p.reserved); err != nil {
		return nil, err
	}
	defer s.written(size)
	f, err := s.root.OpenFile(p.name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		s.release(ref, p.reserved)
		return nil, err
	}
	err = fill(f)
	if err == nil {
		err = s.keepVisible(f, p.name)
	}
	if err == nil {
		err = f.Sync()
	}
	if e := f.Close(); err == nil {
		err = e
	}
	if err == nil {
		err = ctx.Err()
	}
	if err != nil {
		p.Discard()
		return nil, err
	}
	return p, nil
}
