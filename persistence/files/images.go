package files

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/gemello/gemello/persistence/disk"
	"github.com/gemello/gemello/persistence/files/account"
	"github.com/gemello/gemello/persistence/files/store"
)

// ImageContainer holds the update images.
const ImageContainer = "gemello-updates"

// isReserved reports whether clients must not change a container. A hub without images leaves
// ImageContainer open, so that its blob endpoint can be the files.account of another hub.
func (f *Files) isReserved(container string) bool {
	return container == ImageContainer && f.o.HasImages != nil && f.o.HasImages()
}

// Images reads and writes the blobs in [ImageContainer], in the hub's own store or in the external
// account. Memory use does not depend on the size of a blob.
type Images struct{ files *Files }

// Images returns the storage for update images.
func (f *Files) Images() Images { return Images{f} }

func imageRef(blob string) store.Ref { return store.Ref{Container: ImageContainer, Blob: blob} }

// remote returns the container in the external account, or nil if the hub stores the files itself.
func (s Images) remote() *account.Container {
	if s.files.remote == nil {
		return nil
	}
	c := *s.files.remote
	c.URL = c.URL.JoinPath("..", ImageContainer)
	return &c
}

// Write creates or replaces a blob with content, which has the given size, or -1 if the size is
// unknown. The blob appears only after content has returned io.EOF, so a reader can refuse what it
// has delivered by ending with another error. That error must not wrap io.ErrUnexpectedEOF.
func (s Images) Write(ctx context.Context, blob string, content io.Reader, size int64) error {
	if err := s.files.CheckWrite(); err != nil {
		return err
	}
	if most := s.files.o.Store.MaxFile; most > 0 {
		tooLarge := fmt.Errorf("%w: the maximum file size is %s", store.ErrTooLarge, disk.Size(most))
		if size > most {
			return tooLarge
		}
		content = &limitedReader{content, most, tooLarge}
	}
	if remote := s.remote(); remote != nil {
		if err := remote.Create(ctx); err != nil {
			return err
		}
		return remote.Write(ctx, blob, content)
	}
	own := s.files.own
	if err := own.Create(ImageContainer); err != nil && !errors.Is(err, store.ErrContainerExists) {
		return err
	}
	part, err := s.writePart(ctx, imageRef(blob), content, size)
	if err != nil {
		return err
	}
	defer part.Discard()
	_, err = own.Put(ctx, imageRef(blob), part, store.Properties{Headers: store.Headers{ContentType: "application/octet-stream"}}, nil)
	return err
}

// Abandon removes what a failed Write of a new blob has left in the external account, which would
// otherwise keep the uncommitted blocks for a week. Only a write of the whole blob discards them.
func (s Images) Abandon(ctx context.Context, blob string) error {
	remote := s.remote()
	if remote == nil {
		return nil
	}
	if err := remote.Write(ctx, blob, strings.NewReader("")); err != nil {
		return err
	}
	return remote.Delete(ctx, blob)
}

func (s Images) writePart(ctx context.Context, ref store.Ref, content io.Reader, size int64) (*store.Part, error) {
	if size < 0 {
		return s.files.own.WriteAll(ctx, ref, content)
	}
	part, err := s.files.own.Write(ctx, ref, content, size)
	if err != nil {
		return nil, err
	}
	// The store has stopped after size bytes, before the reader could report how the content ends.
	n, err := io.Copy(io.Discard, io.LimitReader(content, 1))
	if err == nil && n > 0 {
		err = fmt.Errorf("the uploaded file is longer than its declared size of %d bytes; upload the file again", size)
	}
	if err != nil {
		part.Discard()
		return nil, err
	}
	return part, nil
}

// limitedReader returns err once r has delivered more than left bytes.
type limitedReader struct {
	r    io.Reader
	left int64
	err  error
}

func (l *limitedReader) Read(p []byte) (int, error) {
	n, err := l.r.Read(p)
	if l.left -= int64(n); l.left < 0 {
		return 0, l.err
	}
	return n, err
}

// ImageFile is an open blob of [Images]. It is not safe for concurrent use.
type ImageFile interface {
	io.ReaderAt
	io.Closer
	// Stat returns the size of the blob, and a stamp that changes whenever its content changes.
	Stat() (size int64, stamp string, err error)
}

// Open opens a blob for reading until ctx ends. The error wraps fs.ErrNotExist if the blob does not
// exist.
func (s Images) Open(ctx context.Context, blob string) (ImageFile, error) {
	if remote := s.remote(); remote != nil {
		r, err := remote.Open(ctx, blob)
		if err != nil {
			return nil, err
		}
		return remoteImage{r}, nil
	}
	file, _, err := s.files.own.Open(ctx, imageRef(blob))
	if err != nil {
		return nil, missing(err)
	}
	return ownImage{file}, nil
}

type remoteImage struct{ *account.Reader }

func (r remoteImage) Stat() (int64, string, error) { return r.Size, r.ETag, nil }

type ownImage struct{ *os.File }

func (f ownImage) Stat() (int64, string, error) {
	info, err := f.File.Stat()
	if err != nil {
		return 0, "", err
	}
	return info.Size(), fmt.Sprint(info.Size(), info.ModTime().UnixNano()), nil
}

// List returns the first blobs whose names begin with prefix, in order. The error wraps fs.ErrNotExist
// if the container does not exist.
func (s Images) List(ctx context.Context, prefix string, most int) (list []Info, err error) {
	if remote := s.remote(); remote != nil {
		blobs, _, err := remote.List(ctx, prefix, "", most)
		for _, b := range blobs {
			list = append(list, remoteInfo(b))
		}
		return list, err
	}
	entries, _, err := s.files.own.List(ctx, store.Query{Container: ImageContainer, Prefix: prefix, Max: most})
	for i := range entries {
		list = append(list, s.files.info(entries[i].Name, &entries[i].Properties))
	}
	return list, missing(err)
}

// Delete removes a blob. The error wraps fs.ErrNotExist if the blob does not exist.
func (s Images) Delete(ctx context.Context, blob string) error {
	if remote := s.remote(); remote != nil {
		return remote.Delete(ctx, blob)
	}
	return missing(s.files.own.Delete(ctx, imageRef(blob), nil))
}
