package destination

import (
	"context"
	"errors"
	"io"
	"time"
)

// ProbeName is the file that a check writes to a destination. Readers skip names that begin with a
// dot.
const ProbeName = ".gemello-check"

// ErrCannotTell means that a file may or may not exist, because the credentials allow only writing.
var ErrCannotTell = errors.New("cannot tell whether the file exists; allow the credentials to read and list files")

// Errors that a bucket wraps.
var (
	// ErrArchived means that an object is in a storage class from which it cannot be read now.
	ErrArchived = errors.New("the object is archived")
	// ErrRefused means that the server has refused a request, and would refuse it again.
	ErrRefused = errors.New("the server has refused the request")
	// ErrLocked accompanies ErrRefused if the server keeps the object from being replaced or deleted.
	ErrLocked = errors.New("the object is locked")
)

// A Writer stores whole files under names such as date=2030-01-02/x.parquet. Its methods may be
// called from several goroutines, and its errors contain no secret.
type Writer interface {
	// Check verifies that a file can be written.
	Check(ctx context.Context) error
	// Prepare removes what earlier writers have left of incomplete files whose base names begin
	// with prefix.
	Prepare(ctx context.Context, prefix string) error
	// Exists reports whether a file is there. It returns [ErrCannotTell] if the credentials do not
	// allow the question.
	Exists(ctx context.Context, name string) (bool, error)
	// Put creates or replaces a file in one step, with the content that write produces.
	Put(ctx context.Context, name, contentType string, write func(io.Writer) error) error
	Close()
}

// A Store is a Writer that also reads, lists and removes its files.
type Store interface {
	Writer
	// Open opens a file for reading. If the file is missing, the error wraps [io/fs.ErrNotExist].
	// The file stays usable after ctx has ended.
	Open(ctx context.Context, name string) (File, error)
	// List returns the files whose names begin with prefix, sorted by name. It leaves out the files
	// and directories whose names begin with a dot.
	List(ctx context.Context, prefix string) ([]Info, error)
	// Remove deletes a file. A file that is already missing is no error.
	Remove(ctx context.Context, name string) error
	// Locate returns the path or URL of a file, without secrets. For the empty name, it returns the
	// path or URL of the store.
	Locate(name string) string
}

// File is an open file. Several goroutines may read it at the same time. In a bucket, each read is
// one request.
type File interface {
	io.ReaderAt
	io.Closer
	Size() int64
}

// Info describes a stored file.
type Info struct {
	Name     string
	Size     int64
	Modified time.Time
	// Archived says that the storage class of an object does not let it be read.
	Archived bool
}
