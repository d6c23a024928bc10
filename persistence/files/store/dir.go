package store

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
)

// dirChunk is how many entries of a directory are read at a time. Devices decide how many a
// directory has, so none is read into memory whole.
const dirChunk = 256

// eachName calls do for the names in a directory, in no order.
func eachName(ctx context.Context, root *os.Root, dir string, do func(name string) error) error {
	return eachChunk(ctx, root, dir, (*os.File).Readdirnames, do)
}

// eachEntry is eachName with the type, size and time of each entry.
func eachEntry(ctx context.Context, root *os.Root, dir string, do func(fs.FileInfo) error) error {
	return eachChunk(ctx, root, dir, (*os.File).Readdir, do)
}

func eachChunk[T any](ctx context.Context, root *os.Root, dir string, read func(*os.File, int) ([]T, error), do func(T) error) error {
	f, err := root.Open(dir)
	if err != nil {
		return err
	}
	defer f.Close()
	for ctx.Err() == nil {
		entries, err := read(f, dirChunk)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		for _, e := range entries {
			if err := do(e); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}
