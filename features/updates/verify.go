package updates

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"hash"
	"io"
	"sync/atomic"

	"github.com/gemello/gemello/persistence/files"
)

// verification is this node's progress in hashing one version of a blob. All readers of the blob
// share it.
//
// Hashing each download separately would cost CPU time for every device, and would not cover a
// download that resumes with a range. Hashing before the first byte would make clients time out on
// large images. So a blob is hashed once, by whoever reads the next bytes that the hash needs, and
// the reader that reaches the end of the blob first hashes whatever is left. If that reader gives
// up, the next reader continues from the same offset.
type verification struct {
	stamp   string // see files.ImageFile
	damaged atomic.Bool

	turn   chan struct{} // a lock that can be awaited with a context; it guards the fields below
	hash   hash.Hash
	offset int64 // how many bytes the hash has received
}

func (v *verification) tryLock() bool {
	select {
	case v.turn <- struct{}{}:
		return true
	default:
		return false
	}
}

func (v *verification) unlock() { <-v.turn }

// verificationOf returns the verification of a blob, which starts again when the stamp changes.
func (c *Catalog) verificationOf(blob, stamp string) *verification {
	c.mu.Lock()
	defer c.mu.Unlock()
	v := c.verifications[blob]
	if v == nil || v.stamp != stamp {
		if len(c.verifications) >= 2*maxImages { // At least half of these blobs have been deleted.
			clear(c.verifications)
		}
		v = &verification{stamp: stamp, turn: make(chan struct{}, 1), hash: sha256.New()}
		c.verifications[blob] = v
	}
	return v
}

// reader reads the blob of an image, and withholds the end of a blob that does not match its hash.
type reader struct {
	ctx          context.Context
	entry        *entry
	file         files.ImageFile
	verification *verification
}

// ReadAt implements io.ReaderAt for ranges within the image.
func (r *reader) ReadAt(p []byte, offset int64) (int, error) {
	if err := r.readFull(p, offset); err != nil {
		return 0, err
	}
	v, end := r.verification, offset+int64(len(p))
	if end < r.entry.Size {
		if v.tryLock() {
			r.feed(p, offset)
			v.unlock()
		}
		return len(p), nil
	}
	select {
	case v.turn <- struct{}{}:
		defer v.unlock()
	case <-r.ctx.Done():
		return 0, r.ctx.Err()
	}
	r.feed(p, offset)
	if err := r.verify(r.entry.Size); err != nil {
		return 0, err
	}
	// The bytes that were hashed are the bytes that were read only if nobody has written to the file.
	if _, stamp, err := r.file.Stat(); err != nil || stamp != v.stamp {
		return 0, fmt.Errorf("the file of the update %s changed while it was being read; try again", r.entry)
	}
	return len(p), nil
}

func (r *reader) readFull(p []byte, offset int64) error {
	n, err := r.file.ReadAt(p, offset)
	if n == len(p) {
		return nil
	}
	if err == io.EOF { //nolint:errorlint // A caller would take this exact error for the end of the image.
		err = io.ErrUnexpectedEOF
	}
	return fmt.Errorf("cannot read the file of the update %s: %w", r.entry, err)
}

// feed hashes the part of p that continues the hash, if there is such a part. The verification's
// lock must be held.
func (r *reader) feed(p []byte, offset int64) {
	v := r.verification
	skip := v.offset - offset
	if skip < 0 || skip >= int64(len(p)) {
		return
	}
	v.hash.Write(p[skip:])
	if v.offset = offset + int64(len(p)); v.offset == r.entry.Size {
		v.damaged.Store(hex.EncodeToString(v.hash.Sum(nil)) != r.entry.SHA256)
	}
}

// verify hashes up to limit more bytes, and returns an error if the blob is known to be damaged.
// The verification's lock must be held.
func (r *reader) verify(limit int64) error {
	v := r.verification
	end := min(r.entry.Size, v.offset+limit)
	buffer := make([]byte, min(end-v.offset, 256<<10))
	for v.offset < end {
		if err := r.ctx.Err(); err != nil {
			return err
		}
		p := buffer[:min(end-v.offset, int64(len(buffer)))]
		if err := r.readFull(p, v.offset); err != nil {
			return err
		}
		r.feed(p, v.offset)
	}
	if v.damaged.Load() {
		return r.entry.damaged()
	}
	return nil
}

// Close closes the blob.
func (r *reader) Close() error { return r.file.Close() }
