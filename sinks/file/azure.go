package file

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"path"
	"strings"

	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/persistence/files/account"
)

// OwnBlobs reaches the containers of the hub's own blob endpoint within the process, by their SAS
// URLs. A node would not trust the hub's certificate over HTTPS.
type OwnBlobs interface {
	// Split separates a URL into the container's URL and a prefix. It returns false for a URL of
	// another service.
	Split(u *url.URL) (container *url.URL, prefix string, own bool)
	// CheckWrite returns an error if the container does not exist or the URL may not write to it.
	CheckWrite(container string) error
	// Write creates or replaces a blob in one step.
	Write(ctx context.Context, container, blob string, content io.Reader) error
}

// container is a prefix in an Azure container.
type container struct {
	o      *Options
	url    *url.URL // of the container, with the signature
	prefix string
	remote *account.Container // nil if the container is in the hub's own endpoint
}

func newContainer(u *url.URL, o *Options) (*container, error) {
	if strings.Trim(u.Path, "/") == "" || u.Query().Get("sig") == "" || u.User != nil {
		return nil, errors.New("the URL of an Azure container must have the form https://HOST/CONTAINER?SAS with a signature (sig=); for S3, use s3://BUCKET/PREFIX")
	}
	if o.OwnBlobs != nil {
		if own, prefix, ok := o.OwnBlobs.Split(u); ok {
			return &container{o: o, url: own, prefix: prefix}, nil
		}
	}
	// The names of blobs are appended to the URL's path, so a prefix can stay there. That also suits
	// emulators, whose paths begin with the name of the account.
	c := &container{o: o, url: u, remote: &account.Container{URL: u, Client: account.NewClient(o.Network)}}
	c.remote.Client.Transport = destination.NewTransport(o.Network)
	return c, nil
}

func (c *container) Check(ctx context.Context) error {
	if c.remote == nil {
		return c.explain(c.o.OwnBlobs.CheckWrite(c.url.String()))
	}
	return c.explain(c.remote.CheckWrite(ctx, destination.ProbeName))
}

func (c *container) Prepare(context.Context, string) error { return nil }

func (c *container) Exists(ctx context.Context, name string) (bool, error) {
	if c.remote == nil { // OwnBlobs only writes
		return false, cmp.Or(c.Check(ctx), destination.ErrCannotTell)
	}

	_, err := c.remote.Stat(ctx, name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	case forbidden(err):
		return false, destination.ErrCannotTell
	}
	return err == nil, c.explain(err)
}

func (c *container) Put(ctx context.Context, name, _ string, write func(io.Writer) error) error {
	return c.o.disk().Stage(c.o.SpoolDir, write, func(content *io.SectionReader) error {
		if c.remote == nil {
			return c.explain(c.o.OwnBlobs.Write(ctx, c.url.String(), path.Join(c.prefix, name), content))
		}
		return c.explain(c.remote.Write(ctx, name, content))
	})
}

func forbidden(err error) bool {
	e, ok := errors.AsType[*account.Error](err)
	return ok && e.Status == http.StatusForbidden
}

func (c *container) explain(err error) error {
	remedy := ""
	switch {
	case err == nil:
		return nil
	case errors.Is(err, fs.ErrNotExist):
		remedy = "; create the container first"
	case forbidden(err):
		remedy = "; use a SAS that has not expired and has the write permission"
	}
	return fmt.Errorf("cannot write to the Azure container %s%s: %w%s", c.url.Host, c.url.Path, err, remedy)
}

func (c *container) Close() {
	if c.remote != nil {
		c.remote.Client.CloseIdleConnections()
	}
}
