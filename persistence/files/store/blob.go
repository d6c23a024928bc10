package store

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"time"

	"github.com/gemello/gemello/internal/filelock"
)

// Check looks at what there is before a change; nil: no blob. Its error keeps the change from
// happening and is returned as it is.
type Check func(is *Properties) error

// A blob is two files, its content and its properties, and a crash may come between the two
// renames that replace them. In this order it does no harm:
//
//  1. the content lies in parts/A, synced;
//  2. the properties lie in parts/B.json, synced; they name the blob and the time of A's file;
//  3. A gets the blob's name;
//  4. B gets the name of its properties.
//
// After a crash between 3 and 4 the properties that are in place are about another file, as the
// times tell. The next start finds B, which fits, and does 4 (sweep.go). After one between 2
// and 3 B fits nothing and goes. Nobody sees what is between: readers and writers of a blob take
// its lock.

// Put makes or replaces a blob. Of the properties it takes headers, metadata and Copy, and it
// returns all. Check may be nil.
func (s *Store) Put(ctx context.Context, ref Ref, content *Part, p Properties, check Check) (Properties, error) {
	return s.put(ctx, ref, content, p, nil, 0, check)
}

// put is Put for a blob that may consist of blocks. Freed is the cost of the waiting blocks that
// the caller removes afterwards.
func (s *Store) put(ctx context.Context, ref Ref, content *Part, p Properties, blocks []Block, freed int64, check Check) (Properties, error) {
	at, err := ref.path()
	if err != nil {
		return p, err
	}
	unlock, err := s.lock(ctx, lockBlob, at, filelock.Exclusive)
	if err != nil {
		return p, err
	}
	defer unlock()
	is, err := s.check(ref, at, check)
	if err != nil {
		return p, err
	}
	info, err := s.root.Stat(content.name)
	if err != nil {
		return p, err
	}
	s.stamp(&p, is)
	p.Size = content.Size
	r := &record{Container: ref.Container, Blob: ref.Blob, Stamp: info.ModTime().UnixNano(), Properties: p}
	props, err := s.writeRecord(r, blocks)
	if err != nil {
		return p, err
	}
	defer props.Discard()
	more := s.growth(content, at) + s.growth(props, blobsDir+at) - freed
	if err := s.reserve(ref, more); err != nil {
		return p, err
	}
	defer s.release(ref, more)
	if p.Lease, err = s.endLapsedLease(at, is); err != nil {
		return p, err
	}
	if err := s.place(content, at); err != nil {
		return p, err
	}
	props.used() // if the last step fails, the sweep finishes it
	return p, s.place(props, blobsDir+at)
}

// check reads what there is and asks whether it may be changed. The caller has the lock.
func (s *Store) check(ref Ref, at string, check Check) (*Properties, error) {
	if _, err := s.Container(ref.Container); err != nil {
		return nil, err
	}
	is, _, err := s.read(ref, at, false)
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !isNotDir(err) {
		return nil, err
	}
	if err != nil {
		// Another blob's file, where upper and lower case are the same, is not to be replaced.
		if info, err := s.root.Lstat(at); err == nil {
			if info.IsDir() && s.unlink(at) != nil {
				return nil, fmt.Errorf("%w: %s is a folder that contains other blobs", ErrFolder, ref)
			}
			if !info.IsDir() {
				return nil, fmt.Errorf("%s differs only in case from an existing file, and this file system is case-insensitive; choose another name%.0w", ref, ErrFolder)
			}
		}
	}
	if check != nil {
		if err := check(is); err != nil {
			return nil, err
		}
	}
	return is, nil
}

// stamp gives changed properties their tag and times.
func (s *Store) stamp(p, is *Properties) {
	var tag [8]byte
	rand.Read(tag[:])
	p.ETag = fmt.Sprintf("0x%016X", binary.BigEndian.Uint64(tag[:]))
	// Clients compare times in whole seconds.
	p.Modified = s.o.Now().UTC().Truncate(time.Second)
	if p.Created = p.Modified; is != nil {
		p.Created = is.Created
	}
}

// writeRecord returns a synced file of properties, for which no quota is reserved yet.
func (s *Store) writeRecord(r *record, blocks []Block) (*Part, error) {
	b, err := r.encode(blocks)
	if err != nil {
		return nil, err
	}
	return s.writeSmall(b, ".json")
}

// writeSmall returns a synced part with the content b, for which no quota is reserved yet.
func (s *Store) writeSmall(b []byte, suffix string) (*Part, error) {
	p := &Part{Size: int64(len(b)), store: s, name: newPart(suffix)}
	f, err := s.root.OpenFile(p.name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	_, err = f.Write(b)
	if err == nil {
		err = f.Sync()
	}
	if e := f.Close(); err == nil {
		err = e
	}
	if err != nil {
		p.Discard()
		return nil, err
	}
	return p, nil
}

// growth returns how much quota place will take beyond what the part has reserved. It is negative
// if the part replaces something larger.
func (s *Store) growth(p *Part, to string) int64 {
	return cost(p.Size) - p.reserved - s.costAt(to) + s.newDirs(to)
}

// place gives a part its name for good, and counts it instead of the file that it replaces. The
// caller holds the lock of that name. The directory may go while it is made, when the last other
// file in it is deleted.
func (s *Store) place(p *Part, to string) error {
	const attempts = 10
	replaced := s.costAt(to)
	var err error
	for range attempts {
		if err = s.mkdirs(path.Dir(to)); errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return err
		}
		if err = s.root.Rename(p.name, to); err == nil {
			s.count(to, cost(p.Size)-replaced)
			p.used()
			return s.syncDir(path.Dir(to))
		}
		if !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return notFolder(err)
}

// Stat returns the properties of a blob.
func (s *Store) Stat(ctx context.Context, ref Ref) (Properties, error) {
	f, p, err := s.Open(ctx, ref)
	if err != nil {
		return p, err
	}
	return p, f.Close()
}

// Open returns the content of a blob with its properties. Who replaces or deletes the blob does
// not disturb the reader.
func (s *Store) Open(ctx context.Context, ref Ref) (*os.File, Properties, error) {
	src, err := s.OpenSource(ctx, ref, false)
	if err != nil {
		return nil, Properties{}, err
	}
	return src.file, src.Properties, nil
}

// missing says which of a blob and its container is not there.
func (s *Store) missing(ref Ref, err error) error {
	if !errors.Is(err, fs.ErrNotExist) && !isNotDir(err) {
		return err
	}
	if _, err := s.Container(ref.Container); err != nil {
		return err
	}
	return fmt.Errorf("%w: %s", ErrNotFound, ref)
}

// Change replaces properties and leaves the content alone. Do gets what there is.
func (s *Store) Change(ctx context.Context, ref Ref, do func(*Properties) error) (Properties, error) {
	at, err := ref.path()
	if err != nil {
		return Properties{}, err
	}
	unlock, err := s.lock(ctx, lockBlob, at, filelock.Exclusive)
	if err != nil {
		return Properties{}, err
	}
	defer unlock()
	is, blocks, err := s.readVisible(ref, at, true)
	if err != nil {
		return Properties{}, s.missing(ref, err)
	}
	p := *is
	if err := do(&p); err != nil {
		return p, err
	}
	info, err := s.root.Lstat(at)
	if err != nil {
		return p, s.missing(ref, err)
	}
	s.stamp(&p, is)
	r := &record{Container: ref.Container, Blob: ref.Blob, Stamp: info.ModTime().UnixNano(), Properties: p}
	props, err := s.writeRecord(r, blocks)
	if err != nil {
		return p, err
	}
	defer props.Discard()
	more := s.growth(props, blobsDir+at)
	if err := s.reserve(ref, more); err != nil {
		return p, err
	}
	defer s.release(ref, more)
	if p.Lease, err = s.endLapsedLease(at, is); err != nil {
		return p, err
	}
	return p, s.place(props, blobsDir+at)
}

// Delete removes a blob; blocks that wait for the next one of its name stay. Check may be nil.
func (s *Store) Delete(ctx context.Context, ref Ref, check Check) error {
	at, err := ref.path()
	if err != nil {
		return err
	}
	unlock, err := s.lock(ctx, lockBlob, at, filelock.Exclusive)
	if err != nil {
		return err
	}
	defer unlock()
	is, _, err := s.read(ref, at, false)
	if err != nil {
		return s.missing(ref, err)
	}
	if check != nil {
		if err := check(is); err != nil {
			return err
		}
	}
	// The other way round a crash would leave properties that the next blob of the name has.
	if err := s.remove(blobsDir+at, blobsDir+ref.Container); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := s.remove(at, ref.Container); err != nil {
		return s.missing(ref, err)
	}
	return s.dropLease(leasesDir + at)
}

// remove deletes a file and the directories above it that are empty then, up to top.
func (s *Store) remove(name, top string) error {
	if err := s.unlink(name); err != nil {
		return err
	}
	dir := path.Dir(name)
	for dir != top && s.unlink(dir) == nil {
		dir = path.Dir(dir)
	}
	// The deletion of another file may have removed the directory in the meantime.
	err := s.syncDir(dir)
	for ; errors.Is(err, fs.ErrNotExist) && dir != top; err = s.syncDir(dir) {
		dir = path.Dir(dir)
	}
	return err
}
