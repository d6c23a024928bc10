package files

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/gemello/gemello/persistence/files/account"
	"github.com/gemello/gemello/persistence/files/lease"
	"github.com/gemello/gemello/persistence/files/store"
)

// Info is what is known of a file.
type Info struct {
	Name     string // begins with the id of the device that sent it
	Size     int64
	Modified time.Time
	Written  time.Time // of the content, as exactly as the store knows it
	// LeaseState is "" if the file has no lease, and for the files of an external account.
	LeaseState lease.State
}

func (f *Files) info(name string, p *store.Properties) Info {
	i := Info{Name: name, Size: p.Size, Modified: p.Modified, Written: p.Written}
	if state := p.Lease.State(f.o.Now()); state != lease.Available {
		i.LeaseState = state
	}
	return i
}

func remoteInfo(b account.Blob) Info {
	return Info{Name: b.Name, Size: b.Size, Modified: b.Modified, Written: b.Modified}
}

func (f *Files) ref(name string) store.Ref { return store.Ref{Container: f.o.Container, Blob: name} }

// missing has every missing file be one for fs.ErrNotExist.
func missing(err error) error {
	if errors.Is(err, store.ErrNotFound) || errors.Is(err, store.ErrNoContainer) {
		return fmt.Errorf("%w: %w", fs.ErrNotExist, err)
	}
	return err
}

// Stat looks at a file. The error wraps fs.ErrNotExist when there is none.
func (f *Files) Stat(ctx context.Context, name string) (Info, error) {
	if f.remote != nil {
		b, err := f.remote.Stat(ctx, name)
		return remoteInfo(b), err
	}
	p, err := f.own.Stat(ctx, f.ref(name))
	return f.info(name, &p), missing(err)
}

// Read returns the content of a file. The error wraps fs.ErrNotExist when there is none.
func (f *Files) Read(ctx context.Context, name string) (io.ReadCloser, error) {
	if f.remote != nil {
		return f.remote.Read(ctx, name)
	}
	file, _, err := f.own.Open(ctx, f.ref(name))
	if err != nil {
		return nil, missing(err)
	}
	return file, nil
}

// Delete removes a file. In the own endpoint, it returns ErrLeased if a client holds the file's
// lease, unless force is true.
func (f *Files) Delete(ctx context.Context, name string, force bool) error {
	if f.remote != nil {
		return f.remote.Delete(ctx, name)
	}
	check := f.checkNotLeased
	if force {
		check = nil
	}
	return missing(f.own.Delete(ctx, f.ref(name), check))
}

// List returns files whose names begin with prefix, in order, and where the next list begins; ""
// at the end.
func (f *Files) List(ctx context.Context, prefix, from string, most int) (list []Info, next string, err error) {
	if f.remote != nil {
		blobs, next, err := f.remote.List(ctx, prefix, from, most)
		for _, b := range blobs {
			list = append(list, remoteInfo(b))
		}
		return list, next, err
	}
	first, err := base64.RawURLEncoding.DecodeString(from)
	if err != nil {
		return nil, "", fmt.Errorf("%.40q is not a valid start position for a file listing; start the listing again from the beginning%.0w", from, store.ErrName)
	}
	entries, next, err := f.own.List(ctx, store.Query{Container: f.o.Container, Prefix: prefix, From: string(first), Max: most})
	for i := range entries {
		list = append(list, f.info(entries[i].Name, &entries[i].Properties))
	}
	return list, base64.RawURLEncoding.EncodeToString([]byte(next)), err
}
