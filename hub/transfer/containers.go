package transfer

import (
	"context"
	"io"
)

// Containers reads and writes blobs by the URI of their container, a SAS in it included.
// Its methods may be called from any goroutine.
type Containers interface {
	// Read returns a blob, or fs.ErrNotExist if it isn't there.
	Read(ctx context.Context, container, blob string) (io.ReadCloser, error)
	// Write makes or overwrites a blob, whole or not at all. The content may come from the
	// blob that is overwritten.
	Write(ctx context.Context, container, blob string, content io.Reader) error
}
