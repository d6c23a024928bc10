package rest

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/gemello/gemello/persistence/files/sas"
	"github.com/gemello/gemello/persistence/files/store"
)

const (
	copySourceHeader = "x-ms-copy-source"
	// sourcePrefix begins the names of the headers that apply to the source of a copy.
	sourcePrefix = "x-ms-source-"
	// maxCopySource bounds the URL of a source, which is stored with the copy.
	maxCopySource = 16 << 10
)

// copySource is an open blob that the client is allowed to read.
//
// The URL in x-ms-copy-source is only a name. The hub never sends a request to it, so a client
// cannot use a copy to reach other servers through the hub. The hub authorizes the source as if
// the client had sent Get Blob: with the signature in the URL, or with the credentials of the
// request if the URL has no signature. A device's upload URL is valid for one blob only, so it
// cannot read any other blob this way.
type copySource struct {
	*store.Source
	url string // without the query
}

func cannotVerify(status int, format string, args ...any) error {
	return &failure{status, "CannotVerifyCopySource", "cannot read the copy source: " + fmt.Sprintf(format, args...)}
}

// openSource authorizes and opens the source of a copy, and checks the conditions on the source.
// copyBlob is true for the asynchronous form of Copy Blob. The caller must close the source.
func (x *exchange) openSource(withBlocks, copyBlob bool) (copySource, error) {
	if x.r.ContentLength > 0 {
		return copySource{}, badHeader("Content-Length", fmt.Sprint(x.r.ContentLength), "0 in a request with "+copySourceHeader)
	}
	text := x.r.Header.Get(copySourceHeader)
	u, err := url.Parse(text)
	if err != nil || len(text) > maxCopySource || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" {
		// The value is left out because it may contain a signature.
		return copySource{}, &failure{400, "InvalidHeaderValue", copySourceHeader + " must be the URL of a blob, such as https://HOST/CONTAINER/BLOB"}
	}
	signed := u.Query().Has("sig")
	if !x.isOwnHost(u, signed) {
		return copySource{}, cannotVerify(404, "the host %.100q is not this hub; the hub copies only its own blobs, so download the file and upload it", u.Host)
	}
	view, ref, err := x.authorizeSource(u, signed)
	if err != nil {
		return copySource{}, err
	}
	src, err := view.OpenSource(x.r.Context(), ref, withBlocks)
	// Azure looks up an unsigned source of Copy Blob directly, and reports the lookup's error.
	if f := classify(err); (f.status == 400 || f.status == 404) && (signed || !copyBlob) {
		err = cannotVerify(f.status, "%s", f.text)
	}
	if err != nil {
		return copySource{}, err
	}
	if err := x.checkSource(&src.Properties); err != nil {
		src.Close()
		return copySource{}, err
	}
	return copySource{src, u.Scheme + "://" + u.Host + u.EscapedPath()}, nil
}

// isOwnHost reports whether a source URL points to this hub. Another port on the same machine may
// belong to another node or to another storage service, so such a URL needs a signature, which
// only verifies if this hub's key made it.
func (x *exchange) isOwnHost(u *url.URL, signed bool) bool {
	own := url.URL{Host: x.r.Host}
	is := func(name string) bool { return strings.EqualFold(name, u.Hostname()) }
	return (is(own.Hostname()) || slices.ContainsFunc(x.hostnames, is)) &&
		(signed || cmp.Or(u.Port(), "443") == cmp.Or(own.Port(), "443"))
}

// authorizeSource checks that the client may read the blob at u. It returns the blob and the view
// of the store through which the client sees the blob.
func (x *exchange) authorizeSource(u *url.URL, signed bool) (*store.Store, store.Ref, error) {
	t, q := targetOf(u, x.key.Account), u.Query()
	if len(t.blobs) == 0 {
		return nil, store.Ref{}, badHeader(copySourceHeader, u.Path, "the URL of a blob, not of a container")
	}
	ref := store.Ref{Container: t.container, Blob: t.blobs[0]}
	if q.Has("snapshot") || q.Has("versionid") {
		return nil, ref, cannotVerify(404, "the hub's blob storage has no snapshots or versions")
	}
	if !signed && x.grant == nil {
		return x.Handler.store, ref, nil
	}
	if !signed {
		q = x.r.URL.Query()
	}
	g, err := x.key.Verify(q, t.container, t.blobs, x.from, x.now())
	if err != nil {
		return nil, ref, cannotVerify(403, "%v", err)
	}
	if !g.May("r", "o") {
		return nil, ref, cannotVerify(403, `the SAS token has the permissions %q, but a copy source requires "r"`, g.Permissions)
	}
	ref.Blob = cmp.Or(g.Blob, ref.Blob)
	since, err := x.checkGrant(g)
	if errors.Is(err, sas.ErrRefused) {
		err = cannotVerify(403, "%v", err)
	}
	return x.Handler.store.Since(since), ref, err
}

// checkSource checks the conditions that the request puts on the source.
func (x *exchange) checkSource(p *store.Properties) error {
	id, err := x.guid(sourcePrefix + "lease-id")
	if err != nil {
		return err
	}
	if err := p.Lease.CheckRead(id, x.now()); err != nil {
		return x.leaseFailure(fmt.Errorf("cannot read the copy source: %w", err))
	}
	if x.conditions(sourcePrefix).checkRead(p) != nil {
		return &failure{http.StatusPreconditionFailed, "SourceConditionNotMet", "the condition in the request's x-ms-source-if headers is not met"}
	}
	return nil
}
