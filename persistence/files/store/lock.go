package store

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"os"
	"time"

	"github.com/gemello/gemello/internal/filelock"
	"github.com/gemello/gemello/internal/pause"
)

// lockFiles is over how many locks names are spread. Two names that share one wait for each
// other, nothing more.
const lockFiles = 1024

// Kinds of locks. Who needs both takes that of the blocks first.
const (
	lockBlocks    = "b" // key: their directory; held while a list is put together
	lockBlob      = "n" // key: its path; for content, properties and lease; held for a moment
	lockContainer = "c" // key: its name; for its lease and its deletion
)

// lock waits for the lock of a blob, or of its blocks, which keeps out other processes, too. It asks again and again:
// a system call that waits would hold a thread for each request.
func (s *Store) lock(ctx context.Context, kind, key string, mode filelock.Mode) (unlock func(), err error) {
	h := fnv.New32a()
	h.Write([]byte(key))
	name := fmt.Sprintf("%s%s%03x", locksDir, kind, h.Sum32()%lockFiles)
	f, err := s.root.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	retry := pause.Backoff{First: time.Millisecond, Max: 50 * time.Millisecond}
	for {
		err := filelock.Try(f, mode)
		if err == nil {
			return func() { f.Close() }, nil
		}
		if !errors.Is(err, filelock.ErrLocked) {
			f.Close()
			return nil, fmt.Errorf("cannot lock %s: %w", key, err)
		}
		if !retry.Wait(ctx) {
			f.Close()
			return nil, ctx.Err()
		}
	}
}
