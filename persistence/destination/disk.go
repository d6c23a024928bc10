package destination

import (
	"cmp"
	"fmt"
	"io"
	"os"

	"github.com/gemello/gemello/persistence/disk"
)

// Disk limits what is written to the node's disks.
type Disk struct {
	// KeepFree is how many bytes must stay free. It is the setting files.keep_free.
	KeepFree int64
	// Free returns the free bytes on the disk of a directory, or false if the number is not known.
	// If Free is nil, the operating system is asked.
	Free func(dir string) (int64, bool)
	// For says in an error what needs the space, such as "the history".
	For string
	// Exempt reports whether a stored file may use the space that KeepFree reserves. It is for the small
	// files that must be written before other files can be deleted. If Exempt is nil, no file may.
	Exempt func(name string) bool
}

// forFile returns the limits for writing one stored file.
func (d Disk) forFile(name string) Disk {
	if d.Exempt != nil && d.Exempt(name) {
		d.Free = func(string) (int64, bool) { return 0, false }
	}
	return d
}

// CheckRoom returns a [*disk.FullError] if writing more bytes below dir would leave less than
// KeepFree.
func (d Disk) CheckRoom(dir string, bytes int64) error {
	if d.Free == nil {
		d.Free = func(dir string) (int64, bool) { return disk.Free(nil, dir) }
	}
	if free, known := d.Free(dir); known && free-bytes < d.KeepFree {
		full := &disk.FullError{Dir: dir, Free: free, Need: d.KeepFree + bytes, For: cmp.Or(d.For, "files")}
		return fmt.Errorf("%w (files.keep_free is %s)", full, disk.Size(d.KeepFree))
	}
	return nil
}

// Writer wraps the writer of a file below dir, so that a write fails instead of leaving less than
// KeepFree.
func (d Disk) Writer(dir string, w io.Writer) io.Writer { return &roomWriter{disk: d, dir: dir, w: w} }

type roomWriter struct {
	disk    Disk
	dir     string
	w       io.Writer
	checked int // bytes that may be written before the next check
}

func (r *roomWriter) Write(p []byte) (int, error) {
	if r.checked < len(p) {
		r.checked = max(len(p), 1<<20)
		if err := r.disk.CheckRoom(r.dir, int64(r.checked)); err != nil {
			return 0, err
		}
	}
	r.checked -= len(p)
	return r.w.Write(p)
}

// CreateTemp creates a temporary file in dir, and creates dir if it is missing.
func CreateTemp(dir string) (*os.File, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	return os.CreateTemp(dir, "*.tmp")
}

// Stage writes a temporary file in dir and passes it to upload. With the whole file on disk, an
// upload needs little memory and a failed request can be repeated.
func (d Disk) Stage(dir string, write func(io.Writer) error, upload func(*io.SectionReader) error) error {
	f, err := CreateTemp(dir)
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	defer f.Close()
	if err := write(d.Writer(dir, f)); err != nil {
		return err
	}
	size, err := f.Seek(0, io.SeekCurrent)
	if err != nil {
		return err
	}
	return upload(io.NewSectionReader(f, 0, size))
}
