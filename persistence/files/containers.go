package files

import (
	"context"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"

	"github.com/gemello/gemello/persistence/files/account"
	"github.com/gemello/gemello/persistence/files/store"
)

// Containers read and write blobs by the URI of their container, a signature in it included. The
// own endpoint is reached within the process, all others by HTTPS, and only those that the
// operator has named.
type Containers struct{ files *Files }

// Containers returns the containers that jobs may use.
func (f *Files) Containers() Containers { return Containers{f} }

// Read returns the content of a blob. The error wraps fs.ErrNotExist when there is none.
func (c Containers) Read(ctx context.Context, container, blob string) (io.ReadCloser, error) {
	own, elsewhere, err := c.find(container, "r")
	if err != nil {
		return nil, err
	}
	if elsewhere != nil {
		return elsewhere.Read(ctx, blob)
	}
	file, _, err := c.files.own.Open(ctx, store.Ref{Container: own, Blob: blob})
	if err != nil {
		return nil, missing(err)
	}
	return file, nil
}

// Write makes or replaces a blob, whole or not at all.
func (c Containers) Write(ctx context.Context, container, blob string, content io.Reader) error {
	own, elsewhere, err := c.find(container, "w")
	if err != nil {
		return err
	}
	if elsewhere != nil {
		return elsewhere.Write(ctx, blob, content)
	}
	ref := store.Ref{Container: own, Blob: blob}
	part, err := c.files.own.WriteAll(ctx, ref, content)
	if err != nil {
		return missing(err)
	}
	defer part.Discard()
	p := store.Properties{Headers: store.Headers{ContentType: "text/plain"}}
	_, err = c.files.own.Put(ctx, ref, part, p, c.files.checkNotLeased)
	return missing(err)
}

// owns reports whether a container's URL names the hub's own endpoint.
func (c Containers) owns(u *url.URL) bool {
	return u.Scheme == "https" && c.files.handler != nil && slices.ContainsFunc(c.files.o.Hostnames, func(host string) bool {
		return strings.EqualFold(host, u.Host) || strings.EqualFold(host, u.Hostname())
	})
}

// Split separates the URL of a folder in the hub's own endpoint into the URL of its container and
// the folder's path. It returns false for a URL of another service.
func (c Containers) Split(u *url.URL) (container *url.URL, folder string, own bool) {
	if !c.owns(u) {
		return nil, "", false
	}
	segments, length := strings.Split(strings.Trim(u.Path, "/"), "/"), 1
	if len(segments) > 1 && segments[0] == c.files.key.Account {
		length = 2
	}
	container = &url.URL{Scheme: u.Scheme, Host: u.Host, Path: "/" + strings.Join(segments[:length], "/"), RawQuery: u.RawQuery}
	return container, strings.Join(segments[length:], "/"), true
}

// CheckWrite returns an error if the URI does not allow writing, or if it names a container that
// the hub's own endpoint does not have.
func (c Containers) CheckWrite(container string) error {
	own, elsewhere, err := c.find(container, "w")
	if err != nil || elsewhere != nil {
		return err
	}
	_, err = c.files.own.Container(own)
	return missing(err)
}

// find tells where a container is: its name in the own endpoint, or a client of another.
func (c Containers) find(container, letters string) (own string, elsewhere *account.Container, err error) {
	f := c.files
	u, err := url.Parse(container)
	if err != nil || u.Scheme != "https" || u.Host == "" {
		return "", nil, fmt.Errorf("%w: a container URL must have the form https://HOST/CONTAINER?SIGNATURE", store.ErrName)
	}
	is := func(host string) bool {
		return strings.EqualFold(host, u.Host) || strings.EqualFold(host, u.Hostname())
	}
	switch {
	case c.owns(u):
		if own, err = f.handler.Allowed(u, letters); err != nil {
			return "", nil, err
		}
		if letters != "r" && f.isReserved(own) {
			return "", nil, fmt.Errorf("the container %s is reserved for update images; choose another container%.0w", own, store.ErrName)
		}
		// A job runs on any node, so even its input must be in a shared directory.
		return own, nil, f.CheckWrite()
	case slices.ContainsFunc(f.o.Hosts, is), f.remote != nil && strings.EqualFold(f.remote.URL.Host, u.Host):
		return "", &account.Container{URL: u, Client: f.client}, nil
	}
	return "", nil, fmt.Errorf("the hub is not allowed to access blobs on %.100q; add the host to files.hosts%.0w", u.Host, store.ErrName)
}
