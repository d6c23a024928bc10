package api

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/url"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/users"
)

// innerAnswer keeps the answer of a call that a stream makes for its client.
type innerAnswer struct {
	header http.Header
	body   bytes.Buffer
}

func (w *innerAnswer) Header() http.Header {
	if w.header == nil {
		w.header = http.Header{}
	}
	return w.header
}

func (w *innerAnswer) WriteHeader(int) {}

func (w *innerAnswer) Write(b []byte) (int, error) { return w.body.Write(b) }

// inner is a call below the one of a stream, with the same rights.
func (a *Admin) inner(ctx context.Context, c *rest.Call, w http.ResponseWriter, path []string, query url.Values) *rest.Call {
	r := &http.Request{
		Method: http.MethodGet, URL: &url.URL{Path: c.R.URL.Path, RawQuery: query.Encode()}, Host: c.R.Host, RemoteAddr: c.R.RemoteAddr,
		Header: http.Header{}, Body: http.NoBody,
	}
	return &rest.Call{
		W: w, R: r.WithContext(ctx), Path: append([]string{"api", "v1"}, path...), Literal: append([]string{"api", "v1"}, path...),
		RequestID: c.RequestID, Log: c.Log, Operation: c.Operation, Audit: c.Audit, User: c.User, Group: c.Group,
	}
}

// OwnCall returns a call with an admin's rights, with which the node itself can use [Admin.Get].
func (a *Admin) OwnCall(ctx context.Context) *rest.Call {
	r := &http.Request{Method: http.MethodGet, URL: &url.URL{}, Header: http.Header{}, Body: http.NoBody}
	return &rest.Call{W: &innerAnswer{}, R: r.WithContext(ctx), Log: a.Log, User: users.TokenHolder()}
}

// Get returns what GET answers below /api/v1, as JSON. So a stream has the data of the single
// calls, and what they refuse.
func (a *Admin) Get(ctx context.Context, c *rest.Call, query url.Values, path ...string) ([]byte, error) {
	return a.callInner(ctx, c, c.Audit, http.MethodGet, query, nil, path)
}

// Forward calls another operation below /api/v1 with the rights of c and the audit details by, and returns
// the body of the response.
func (a *Admin) Forward(ctx context.Context, c *rest.Call, by device.Audit, method string, body []byte, path ...string) ([]byte, error) {
	return a.callInner(ctx, c, by, method, nil, body, path)
}

func (a *Admin) callInner(ctx context.Context, c *rest.Call, by device.Audit, method string, query url.Values, body []byte, path []string) ([]byte, error) {
	route := a.route(path)
	if route == nil || route.missing {
		return nil, rest.ErrNotYet
	}
	o, ok := route.methods[method]
	if !ok {
		return nil, rest.ErrNotYet
	}
	if err := a.permitRoute(c, route, o, path); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, a.Timeout)
	defer cancel()
	w := &innerAnswer{}
	inner := a.inner(ctx, c, w, path, query)
	inner.Audit = by
	inner.R.Method, inner.R.Body = method, io.NopCloser(bytes.NewReader(body))
	if err := a.handleInGroup(ctx, inner, route, o); err != nil {
		return nil, err
	}
	return bytes.TrimSpace(w.body.Bytes()), nil
}

// errorJSON is an error as the admin API answers it.
func (a *Admin) errorJSON(c *rest.Call, err error) []byte {
	told := a.Explain(c.R.Context(), WithoutHints(c.User, err))
	f := c.Classify(told)
	return a.render(c)(f, f.Message(told))
}
