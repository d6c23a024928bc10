package store

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/gemello/gemello/internal/filelock"
)

// Limits of Azure's that clients may rely on.
const (
	MaxBlocks  = 50_000  // of a blob
	maxWaiting = 100_000 // of a blob that are not committed
	maxBlockID = 64      // bytes
)

// Errors of blocks.
var (
	// ErrBlockID says that an id is none, or is not as long as those of the blocks that wait.
	ErrBlockID = errors.New("invalid block id")
	// ErrBlockMissing says that a list names a block that is not there.
	ErrBlockMissing  = errors.New("the block list names a block that does not exist")
	ErrTooManyBlocks = errors.New("too many blocks")
)

// waiting is where the blocks lie that wait for a blob: by its container and folder, so that
// they count for the folder's bound, and by a hash, since what is in a directory of blobs' names
// might be a blob or a folder.
func (r Ref) waiting(at string) string {
	folder, _, _ := strings.Cut(strings.TrimPrefix(at, r.Container+"/"), "/")
	h := sha256.Sum256([]byte(r.Blob))
	return blocksDir + r.Container + "/" + folder + "/" + hex.EncodeToString(h[:])
}

// blockFile names the file of a block. The id comes as the client wrote it.
func blockFile(id string) (string, error) {
	b, err := base64.StdEncoding.DecodeString(id)
	if err != nil || len(b) == 0 || len(b) > maxBlockID {
		return "", fmt.Errorf("%w: the block ID %.100q must be 1 to %d bytes, encoded as base64", ErrBlockID, id, maxBlockID)
	}
	return hex.EncodeToString(b), nil
}

func blockID(file string) (string, bool) {
	b, err := hex.DecodeString(file)
	return base64.StdEncoding.EncodeToString(b), err == nil
}

// PutBlock has a part wait as a block of a blob, in place of one with the same id.
func (s *Store) PutBlock(ctx context.Context, ref Ref, id string, content *Part) error {
	at, err := ref.path()
	if err != nil {
		return err
	}
	name, err := blockFile(id)
	if err != nil {
		return err
	}
	dir := ref.waiting(at)
	unlock, err := s.lock(ctx, lockBlocks, dir, filelock.Shared)
	if err != nil {
		return err
	}
	defer unlock()
	if err := s.checkBlockID(dir, name); err != nil {
		return err
	}
	// Two blocks with one id must take turns, or both would subtract the one that they replace.
	to := dir + "/" + name
	unlockBlock, err := s.lock(ctx, lockBlob, to, filelock.Exclusive)
	if err != nil {
		return err
	}
	defer unlockBlock()
	more := s.growth(content, to)
	if err := s.reserve(ref, more); err != nil {
		return err
	}
	defer s.release(ref, more)
	if s.costAt(to) == 0 {
		if err := s.addWaiting(ctx, dir); err != nil {
			return err
		}
	}
	return s.place(content, to)
}

// maxCounted bounds the cache of how many blocks wait for each blob.
const maxCounted = 10_000

// addWaiting counts one more block in dir, or refuses it. The directory is read only when its
// number is not cached, and before a refusal: another process may have committed the blocks.
func (s *Store) addWaiting(ctx context.Context, dir string) error {
	u := s.usage
	u.mu.Lock()
	if n, ok := u.waiting[dir]; ok && n < s.maxWaiting {
		u.waiting[dir]++
		u.mu.Unlock()
		return nil
	}
	u.mu.Unlock()
	n := 0
	err := eachName(ctx, s.root, dir, func(string) error { n++; return nil })
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if n >= s.maxWaiting {
		return fmt.Errorf("this blob already has %d uncommitted blocks; commit them, or send larger blocks%.0w", n, ErrTooManyBlocks)
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.waiting == nil || len(u.waiting) >= maxCounted {
		u.waiting = make(map[string]int)
	}
	u.waiting[dir] = n + 1
	return nil
}

// checkBlockID compares an id with any that waits: all have one length.
func (s *Store) checkBlockID(dir, name string) error {
	f, err := s.root.Open(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close()
	names, err := f.Readdirnames(1)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if len(names) > 0 && len(names[0]) != len(name) {
		return fmt.Errorf("%w: the block ID has %d bytes, but the IDs of the blob's other uncommitted blocks have %d", ErrBlockID, len(name)/2, len(names[0])/2)
	}
	return nil
}

// Blocks returns the committed blocks of a blob in their order, and those that wait by id. The
// blob's properties are nil when there are only blocks.
func (s *Store) Blocks(ctx context.Context, ref Ref) (p *Properties, committed, waiting []Block, err error) {
	at, err := ref.path()
	if err != nil {
		return nil, nil, nil, err
	}
	unlock, err := s.lock(ctx, lockBlob, at, filelock.Shared)
	if err != nil {
		return nil, nil, nil, err
	}
	defer unlock()
	p, committed, err = s.readVisible(ref, at, true)
	if err != nil && errors.Is(s.missing(ref, err), err) {
		return nil, nil, nil, err
	}
	missing := err
	if waiting, _, err = s.waitingBlocks(ctx, ref.waiting(at)); err != nil {
		return nil, nil, nil, err
	}
	if missing != nil && len(waiting) == 0 {
		return nil, nil, nil, s.missing(ref, missing)
	}
	return p, committed, waiting, nil
}

// waitingBlocks returns the blocks in dir that this view sees, by id, and the cost of the directory
// with all that is in it.
func (s *Store) waitingBlocks(ctx context.Context, dir string) (blocks []Block, dirCost int64, err error) {
	err = eachEntry(ctx, s.root, dir, func(info fs.FileInfo) error {
		dirCost += cost(info.Size())
		if id, ok := blockID(info.Name()); ok && !s.hides(info) {
			blocks = append(blocks, Block{ID: id, Size: info.Size()})
		}
		return nil
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil, 0, nil
	}
	slices.SortFunc(blocks, func(a, b Block) int { return strings.Compare(a.ID, b.ID) })
	return blocks, dirCost + unit, err
}

// From says where a block of a list is looked for.
type From int

// Where blocks come from. The newest is the one that waits, else the committed one.
const (
	Latest From = iota
	Committed
	Waiting
)

// Listed is a line of a block list.
type Listed struct {
	ID   string
	From From
}

// piece is a run of bytes in a file: a block that waits, or one of the blob as it is.
type piece struct {
	file string // in the directory of waiting blocks; "": the blob
	at   int64
	Block
}

// Commit makes a blob of blocks, in the order of the list, and forgets those that wait. The
// blocks stay until the blob is there, so a crash loses none; for a while both take room on the
// disk. A list may name a block many times, so the quotas need room for what the new blob has
// beyond the waiting blocks and the blob that it replaces.
func (s *Store) Commit(ctx context.Context, ref Ref, list []Listed, p Properties, check Check) (Properties, error) {
	at, err := ref.path()
	if err != nil {
		return p, err
	}
	if err := ref.CheckNew(); err != nil {
		return p, err
	}
	if len(list) > MaxBlocks {
		return p, fmt.Errorf("a block list can have at most %d blocks; send larger blocks%.0w", MaxBlocks, ErrTooManyBlocks)
	}
	dir := ref.waiting(at)
	unlock, err := s.lock(ctx, lockBlocks, dir, filelock.Exclusive)
	if err != nil {
		return p, err
	}
	defer unlock()
	was, old, err := s.lookBefore(ctx, ref, at, check)
	if err != nil {
		return p, err
	}
	waiting, freed, err := s.waitingBlocks(ctx, dir)
	if err != nil {
		return p, err
	}
	pieces, reused, err := resolve(list, old, waiting)
	if err != nil {
		return p, err
	}
	if was != nil && slices.EqualFunc(pieces, old, func(a piece, b Block) bool { return a.file == "" && a.ID == b.ID }) {
		// The answer to the first try was lost: there is nothing to copy.
		return s.Change(ctx, ref, func(is *Properties) error {
			if check != nil {
				if err := check(is); err != nil {
					return err
				}
			}
			is.Headers, is.Metadata, is.Copy = p.Headers, p.Metadata, nil
			return nil
		})
	}
	if usesEachOnce(pieces) {
		// An SDK that times out on a large file sends its list again, and has to find the work
		// done, or it would never succeed. This work is bounded by what the client has uploaded.
		// Any other list can ask for gigabytes with a few bytes, and ends with its client.
		ctx = context.WithoutCancel(ctx)
	}
	content, err := s.assemble(ctx, ref, at, pieces, freed+s.costAt(at))
	if err != nil {
		return p, err
	}
	defer content.Discard()
	blocks := make([]Block, len(pieces))
	for i := range pieces {
		blocks[i] = pieces[i].Block
	}
	p, err = s.put(ctx, ref, content, p, blocks, freed, func(is *Properties) error {
		if reused && (is == nil || is.ETag != was.ETag) {
			return fmt.Errorf("another request changed the blob while its blocks were being committed; upload the blocks again%.0w", ErrBlockMissing)
		}
		if check == nil {
			return nil
		}
		return check(is)
	})
	if err != nil {
		return p, err
	}
	return p, s.forget(dir, freed)
}

// usesEachOnce reports whether all pieces are waiting blocks, and none is named twice.
func usesEachOnce(pieces []piece) bool {
	seen := make(map[string]bool, len(pieces))
	for _, b := range pieces {
		if b.file == "" || seen[b.file] {
			return false
		}
		seen[b.file] = true
	}
	return true
}

// lookBefore spares the work when the change would be refused anyway.
func (s *Store) lookBefore(ctx context.Context, ref Ref, at string, check Check) (*Properties, []Block, error) {
	unlock, err := s.lock(ctx, lockBlob, at, filelock.Shared)
	if err != nil {
		return nil, nil, err
	}
	defer unlock()
	if _, err := s.check(ref, at, check); err != nil {
		return nil, nil, err
	}
	is, blocks, err := s.readVisible(ref, at, true)
	if errors.Is(err, fs.ErrNotExist) || isNotDir(err) {
		return nil, nil, nil
	}
	return is, blocks, err
}

// resolve finds the blocks of a list; reused tells that some are of the blob as it is.
func resolve(list []Listed, old, waiting []Block) (pieces []piece, reused bool, err error) {
	committed := make(map[string]piece, len(old))
	var at int64
	for _, b := range old {
		committed[b.ID] = piece{at: at, Block: b}
		at += b.Size
	}
	fresh := make(map[string]int64, len(waiting))
	for _, b := range waiting {
		fresh[b.ID] = b.Size
	}
	pieces = make([]piece, 0, len(list))
	for _, l := range list {
		size, ok := fresh[l.ID]
		b := piece{Block: Block{ID: l.ID, Size: size}}
		if ok {
			if b.file, err = blockFile(l.ID); err != nil {
				return nil, false, err
			}
		}
		if l.From == Committed || l.From == Latest && !ok {
			b, ok = committed[l.ID]
			reused = reused || ok
		}
		if !ok {
			return nil, false, fmt.Errorf("no block has the ID %.100q; upload the block before you commit the block list%.0w", l.ID, ErrBlockMissing)
		}
		pieces = append(pieces, b)
	}
	return pieces, reused, nil
}

// assemble writes the blocks one behind the other. The kernel copies where it can.
func (s *Store) assemble(ctx context.Context, ref Ref, at string, pieces []piece, freed int64) (*Part, error) {
	var size int64
	for _, b := range pieces {
		size += b.Size
	}
	dir := ref.waiting(at)
	return s.write(ctx, ref, size, freed, func(f *os.File) error {
		for len(pieces) > 0 {
			run := 1 // pieces from one file, which is opened once
			for run < len(pieces) && pieces[run].file == pieces[0].file {
				run++
			}
			name := at
			if pieces[0].file != "" {
				name = dir + "/" + pieces[0].file
			}
			if err := s.copyPieces(ctx, f, name, pieces[:run]); err != nil {
				return fmt.Errorf("cannot copy block %.100q into the blob: %w", pieces[0].ID, err)
			}
			pieces = pieces[run:]
		}
		return nil
	})
}

func (s *Store) copyPieces(ctx context.Context, to *os.File, name string, pieces []piece) error {
	from, err := s.root.Open(name)
	if err != nil {
		return err
	}
	defer from.Close()
	for _, b := range pieces {
		if err := copyRange(ctx, to, from, b.at, b.Size); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// forget removes a directory of waiting blocks, whose cost waitingBlocks has returned. The caller
// has their lock.
func (s *Store) forget(dir string, dirCost int64) error {
	if dirCost == 0 {
		return nil
	}
	if err := s.root.RemoveAll(dir); err != nil {
		return err
	}
	s.count(dir, -dirCost)
	_ = s.unlink(path.Dir(dir)) // the folder, if no other blob of it has any
	s.usage.mu.Lock()
	defer s.usage.mu.Unlock()
	delete(s.usage.waiting, dir)
	return nil
}

// Forget removes the blocks that wait for a blob, as replacing it in one piece does.
func (s *Store) Forget(ctx context.Context, ref Ref) error {
	at, err := ref.path()
	if err != nil {
		return err
	}
	dir := ref.waiting(at)
	if _, err := s.root.Lstat(dir); err != nil {
		return nil //nolint:nilerr // there are none
	}
	unlock, err := s.lock(ctx, lockBlocks, dir, filelock.Exclusive)
	if err != nil {
		return err
	}
	defer unlock()
	_, dirCost, err := s.waitingBlocks(ctx, dir)
	if err != nil {
		return err
	}
	return s.forget(dir, dirCost)
}
