package datadir

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/gemello/gemello/hub/config"
)

// WriteNewFile makes a file that is either whole or not there, never in the place
// of another: secrets are in it, and the file that is there may be the only copy.
func WriteNewFile(what, name string, fill func(io.Writer) error) error {
	if _, err := os.Lstat(name); err == nil {
		return config.Usagef("%s: %q already exists; choose a new file name", what, name)
	}
	removeLeftovers(name)
	tmp, err := os.CreateTemp(filepath.Dir(name), unfinishedPrefix(name)+"*")
	if err != nil {
		return config.Usagef("%s: %v; choose a file in a writable directory", what, err)
	}
	defer os.Remove(tmp.Name())
	claimFile(tmp)
	w := bufio.NewWriterSize(tmp, 256<<10)
	err = fill(w)
	for _, step := range []func() error{w.Flush, tmp.Sync, tmp.Close} {
		if e := step(); err == nil {
			err = e
		}
	}
	if err != nil {
		return err
	}
	// A link, unlike a renaming, fails when somebody made the file meanwhile.
	if err := os.Link(tmp.Name(), name); errors.Is(err, fs.ErrExist) {
		return config.Usagef("%s: %q already exists; choose a new file name", what, name)
	} else if err != nil {
		if err := os.Rename(tmp.Name(), name); err != nil { // a file system without links
			return fmt.Errorf("%s: %w", what, err)
		}
	}
	return nil
}

// unfinishedPrefix is how the file begins that becomes name when it is whole; a
// number follows.
func unfinishedPrefix(name string) string { return "." + filepath.Base(name) + "-" }

// removeLeftovers removes what processes that were killed have left of name. A file
// that is being written is locked.
func removeLeftovers(name string) {
	dir := filepath.Dir(name)
	entries, err := os.ReadDir(dir)
	if err != nil {
		return // the file can't be made either, which says why
	}
	for _, e := range entries {
		number, ok := strings.CutPrefix(e.Name(), unfinishedPrefix(name))
		if !ok || number == "" || strings.Trim(number, "0123456789") != "" || !e.Type().IsRegular() {
			continue
		}
		f, err := os.Open(filepath.Join(dir, e.Name()))
		if err != nil {
			continue
		}
		free := claimFile(f)
		f.Close()
		if free {
			_ = os.Remove(f.Name()) // what stays is tried again by the next
		}
	}
}
