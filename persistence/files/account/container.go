package account

import (
	"bytes"
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/redact"
	"github.com/gemello/gemello/internal/sockets"
	"github.com/gemello/gemello/persistence/files/sas"
)

// Container is a container of a blob service. URL and Client are required.
type Container struct {
	URL    *url.URL     // with a signature in its query, unless there is a key
	Key    *sas.Key     // nil: the URL is signed
	Client *http.Client // of NewClient
	Now    func() time.Time
}

// NewClient returns a client that follows no redirects, and gives up a service that does not
// answer. A nil network is the machine's.
func NewClient(network sockets.Network) *http.Client {
	t := http.DefaultTransport.(*http.Transport).Clone()
	if network != nil {
		t.DialContext = network.DialContext
	}
	t.ResponseHeaderTimeout = 2 * time.Minute // a long list is put together before its answer
	return &http.Client{Transport: t, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
}

// Error is an answer that is none of success.
type Error struct {
	Status int
	Code   string // Azure's, "" from something else
	What   string // that was asked, without its signature
}

func (e *Error) Error() string {
	return fmt.Sprintf("%s: %d %s", e.What, e.Status, cmp.Or(e.Code, http.StatusText(e.Status)))
}

// Is implements errors.Is for fs.ErrNotExist.
func (e *Error) Is(target error) bool {
	return target == fs.ErrNotExist && e.Status == http.StatusNotFound
}

// Blob is what a service says of one.
type Blob struct {
	Name     string
	Size     int64
	Modified time.Time
}

// attempts is how often a request is made that fails for a reason that may pass.
const attempts = 4

// do sends a request, more than once if need be. The caller closes the body.
func (c *Container) do(ctx context.Context, method, blob string, q url.Values, h http.Header, body []byte) (*http.Response, error) {
	if blob == "." || blob == ".." { // the URL would name the container or the account
		return nil, &Error{http.StatusBadRequest, "InvalidResourceName", fmt.Sprintf("%s request for blob %q", method, blob)}
	}
	u := *c.URL
	if blob != "" {
		// Slashes too, which every service takes.
		u = *u.JoinPath(url.PathEscape(blob))
	}
	query := u.Query()
	for k, v := range q {
		query[k] = v
	}
	u.RawQuery = query.Encode()
	what := fmt.Sprintf("%s %s://%s%s", method, u.Scheme, u.Host, u.EscapedPath())
	for n := 1; ; n++ {
		r, err := http.NewRequestWithContext(ctx, method, u.String(), bytes.NewReader(body))
		if err != nil {
			return nil, redact.Error(err, query.Get("sig"))
		}
		r.Header = h.Clone()
		if r.Header == nil {
			r.Header = http.Header{}
		}
		r.Header.Set("x-ms-version", "2021-08-06")
		if c.Key != nil {
			c.Key.Sign(r, c.now())
		}
		a, err := c.Client.Do(r)
		if err == nil && a.StatusCode < 300 {
			return a, nil
		}
		_, signature, _ := strings.Cut(r.Header.Get("Authorization"), ":")
		secrets := []string{query.Get("sig"), signature}
		passing := true
		if err == nil {
			a.Body.Close()
			passing = a.StatusCode >= 500 && a.StatusCode != http.StatusNotImplemented || a.StatusCode == http.StatusTooManyRequests
			err = &Error{a.StatusCode, redact.Text(a.Header.Get("x-ms-error-code"), secrets...), what}
		} else if e := (*url.Error)(nil); errors.As(err, &e) {
			err = fmt.Errorf("%s: %w", what, redact.Error(e.Err, secrets...)) // its URL has the signature
		}
		if !passing || n == attempts || !pause.For(ctx, time.Duration(n)*time.Second) {
			return nil, err
		}
	}
}

func (c *Container) now() time.Time {
	if c.Now != nil {
		return c.Now()
	}
	return time.Now()
}

// Create makes the container; it is no error if there is one.
func (c *Container) Create(ctx context.Context) error {
	a, err := c.do(ctx, http.MethodPut, "", url.Values{"restype": {"container"}}, nil, nil)
	if e := (*Error)(nil); errors.As(err, &e) && e.Status == http.StatusConflict {
		return nil
	}
	if err != nil {
		return err
	}
	return a.Body.Close()
}

// Stat asks for a blob's size. The error wraps fs.ErrNotExist when there is none.
func (c *Container) Stat(ctx context.Context, blob string) (Blob, error) {
	a, err := c.do(ctx, http.MethodHead, blob, nil, nil, nil)
	if err != nil {
		return Blob{}, err
	}
	a.Body.Close()
	at, _ := http.ParseTime(a.Header.Get("Last-Modified")) // zero: not said
	return Blob{blob, a.ContentLength, at}, nil
}

// Read returns the content of a blob. The error wraps fs.ErrNotExist when there is none.
func (c *Container) Read(ctx context.Context, blob string) (io.ReadCloser, error) {
	a, err := c.do(ctx, http.MethodGet, blob, nil, nil, nil)
	if err != nil {
		return nil, err
	}
	return a.Body, nil
}

// Delete removes a blob.
func (c *Container) Delete(ctx context.Context, blob string) error {
	a, err := c.do(ctx, http.MethodDelete, blob, nil, nil, nil)
	if err != nil {
		return err
	}
	return a.Body.Close()
}

// maxList bounds the text of a list: 5,000 blobs with the longest names.
const maxList = 32 << 20

// List returns blobs whose names begin with prefix, and a marker for the next; "" at the end.
func (c *Container) List(ctx context.Context, prefix, marker string, most int) (blobs []Blob, next string, err error) {
	q := url.Values{"restype": {"container"}, "comp": {"list"}, "prefix": {prefix}, "marker": {marker}, "maxresults": {fmt.Sprint(most)}}
	a, err := c.do(ctx, http.MethodGet, "", q, nil, nil)
	if err != nil {
		return nil, "", err
	}
	defer a.Body.Close()
	var list struct {
		Blobs []struct {
			Name struct {
				Encoded bool   `xml:",attr"`
				Text    string `xml:",chardata"`
			}
			Properties struct {
				Modified string `xml:"Last-Modified"`
				Size     int64  `xml:"Content-Length"`
			}
		} `xml:"Blobs>Blob"`
		NextMarker string
	}
	if err := xml.NewDecoder(io.LimitReader(a.Body, maxList)).Decode(&list); err != nil {
		return nil, "", fmt.Errorf("cannot list blobs: %w", err)
	}
	for _, b := range list.Blobs {
		name := b.Name.Text
		if b.Name.Encoded {
			if name, err = url.PathUnescape(name); err != nil {
				return nil, "", fmt.Errorf("cannot list blobs: %w", err)
			}
		}
		at, _ := http.ParseTime(b.Properties.Modified) // zero: not said
		blobs = append(blobs, Blob{name, b.Properties.Size, at})
	}
	return blobs, list.NextMarker, nil
}
