package store

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/gemello/gemello/internal/filelock"
	"github.com/gemello/gemello/persistence/files/lease"
)

// A lease has a file of its own, which is read and replaced under the lock of its blob or
// container. A lease is therefore checked atomically with the write that it guards, also by other
// processes.
//
// The lease is not stored with the blob's properties, because a crash in the middle of a write
// leaves the blob without properties until the next sweep (blob.go). Another process would see no
// lease during that time and grant a second one. A renewal would also rewrite the block list.

// leaseRecord is the content of a lease file (docs/internals/formats/files.md).
type leaseRecord struct {
	Format int `json:"format"`
	lease.Lease
}

const leaseFormat = 1

// containerLease returns the path of a container's lease file. Container names have no dots, so
// the path cannot be the directory that holds the leases of another container's blobs.
func containerLease(name string) string { return leasesDir + name + ".json" }

// readLease returns the lease in a file, or the zero lease if the file does not exist. A corrupt
// file also counts as no lease, because no client could ever release or break it.
func (s *Store) readLease(name string) (lease.Lease, error) {
	b, err := s.root.ReadFile(name)
	if err != nil {
		if info, e := s.root.Lstat(name); errors.Is(err, fs.ErrNotExist) || isNotDir(err) || e == nil && info.IsDir() {
			return lease.Lease{}, nil
		}
		return lease.Lease{}, err
	}
	var r leaseRecord
	if json.Unmarshal(b, &r) != nil {
		return lease.Lease{}, nil //nolint:nilerr // see above
	}
	if r.Format != leaseFormat {
		return lease.Lease{}, fmt.Errorf("the lease file %s has the unknown format version %d; upgrade this node", name, r.Format)
	}
	return r.Lease, nil
}

// writeLease replaces a lease file, or removes the file if l is the zero lease. The caller holds
// the lock. A new file counts toward the quotas of ref.
func (s *Store) writeLease(ref Ref, name string, l lease.Lease) error {
	if l.ID == "" {
		return s.dropLease(name)
	}
	b, err := json.Marshal(leaseRecord{leaseFormat, l})
	if err != nil {
		return err
	}
	part, err := s.writeSmall(append(b, '\n'), "")
	if err != nil {
		return err
	}
	defer part.Discard()
	more := s.growth(part, name)
	if err := s.reserve(ref, more); err != nil {
		return err
	}
	defer s.release(ref, more)
	return s.place(part, name)
}

// dropLease removes a lease file if it exists. The caller holds the lock.
func (s *Store) dropLease(name string) error {
	if s.costAt(name) == 0 {
		return nil
	}
	return s.remove(name, leasesTree)
}

// endLapsedLease is called before a blob is written, with the blob's current properties or nil.
// It removes a lease that has expired or was broken, so that a successful renewal proves to the
// holder that nobody else has written. It also removes a lease that has outlived its blob. The
// function returns the lease that remains.
func (s *Store) endLapsedLease(at string, is *Properties) (lease.Lease, error) {
	if is != nil && is.Lease.State(s.o.Now()).Locked() {
		return is.Lease, nil
	}
	return lease.Lease{}, s.dropLease(leasesDir + at)
}

// Lease returns the lease of a blob, or the zero lease if the blob does not exist. Unlike Stat, it
// also sees the blobs that a view hides, because the view can overwrite them.
func (s *Store) Lease(ctx context.Context, ref Ref) (lease.Lease, error) {
	p, err := s.Since(time.Time{}).Stat(ctx, ref)
	if errors.Is(err, ErrNotFound) {
		return lease.Lease{}, nil
	}
	return p.Lease, err
}

// ChangeLease replaces the lease of a blob with the lease that change returns for the blob's
// current properties. The blob's entity tag and times stay the same. ChangeLease returns the
// properties with the new lease.
func (s *Store) ChangeLease(ctx context.Context, ref Ref, change func(*Properties) (lease.Lease, error)) (Properties, error) {
	at, err := ref.path()
	if err != nil {
		return Properties{}, err
	}
	unlock, err := s.lock(ctx, lockBlob, at, filelock.Exclusive)
	if err != nil {
		return Properties{}, err
	}
	defer unlock()
	p, _, err := s.readVisible(ref, at, false)
	if err != nil {
		return Properties{}, s.missing(ref, err)
	}
	if p.Lease, err = change(p); err != nil {
		return Properties{}, err
	}
	return *p, s.writeLease(ref, leasesDir+at, p.Lease)
}

// ContainerLease returns the lease of a container.
func (s *Store) ContainerLease(name string) (lease.Lease, error) {
	if err := CheckContainer(name); err != nil {
		return lease.Lease{}, err
	}
	return s.readLease(containerLease(name))
}

// ChangeContainerLease replaces the lease of a container with the lease that change returns for
// the current one. It returns the new lease.
func (s *Store) ChangeContainerLease(ctx context.Context, name string, change func(lease.Lease) (lease.Lease, error)) (lease.Lease, error) {
	l, unlock, err := s.lockContainer(ctx, name)
	if err != nil {
		return l, err
	}
	defer unlock()
	if l, err = change(l); err != nil {
		return l, err
	}
	return l, s.writeLease(Ref{Container: name}, containerLease(name), l)
}

// lockContainer takes the lock of an existing container and returns the container's lease.
func (s *Store) lockContainer(ctx context.Context, name string) (l lease.Lease, unlock func(), err error) {
	if unlock, err = s.lock(ctx, lockContainer, name, filelock.Exclusive); err != nil {
		return l, nil, err
	}
	if _, err = s.Container(name); err == nil {
		l, err = s.readLease(containerLease(name))
	}
	if err != nil {
		unlock()
		return l, nil, err
	}
	return l, unlock, nil
}
