package rest

import (
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"

	"github.com/gemello/gemello/internal/headercase"
	"github.com/gemello/gemello/persistence/files/store"
)

// MetadataPrefix begins the name of each header that carries blob metadata.
//
// Azure preserves the case of metadata names, and clients rely on that: the older Event Hubs
// processor for Java finds the owner of a partition only under OWNINGHOST. The server must restore
// these headers with a [headercase.Recorder]. Otherwise the names are stored in lower case.
const MetadataPrefix = "x-ms-meta-"

// maxMetadata is how many bytes names and values of metadata may have, as in Azure.
const maxMetadata = 8 << 10

// maxHeader is how many bytes each header may have that is stored with a blob.
const maxHeader = 1 << 10

// metadataName is what Azure allows: an identifier of C#. A name becomes an XML element in lists.
var metadataName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

func (x *exchange) metadata() (map[string]string, error) {
	m := make(map[string]string)
	size := 0
	for name, values := range x.r.Header {
		if name, ok := headercase.Cut(name, MetadataPrefix); ok {
			if name == "" {
				return nil, &failure{400, "EmptyMetadataKey", "a metadata name is empty"}
			}
			if !metadataName.MatchString(name) {
				return nil, &failure{400, "InvalidMetadata", fmt.Sprintf("the metadata name %.80q is not allowed; use letters, digits and underscores, and do not begin with a digit", name)}
			}
			m[name] = strings.Join(values, ",")
			size += len(name) + len(m[name])
		}
	}
	if size > maxMetadata {
		return nil, &failure{400, "MetadataTooLarge", "metadata names and values must not exceed 8 KiB in total"}
	}
	return m, nil
}

// headers are what a client wants back with the blob. Put Blob also takes them from the
// request's own.
func (x *exchange) headers(own bool) (store.Headers, error) {
	get := func(name string) string {
		if v := x.r.Header.Get("x-ms-blob-" + name); v != "" || !own {
			return v
		}
		return x.r.Header.Get(name)
	}
	h := store.Headers{
		ContentType: get("content-type"), ContentEncoding: get("content-encoding"), ContentLanguage: get("content-language"),
		ContentDisposition: x.r.Header.Get("x-ms-blob-content-disposition"), CacheControl: get("cache-control"),
	}
	for name, v := range map[string]string{
		"Content-Type": h.ContentType, "Content-Encoding": h.ContentEncoding, "Content-Language": h.ContentLanguage,
		"Content-Disposition": h.ContentDisposition, "Cache-Control": h.CacheControl,
	} {
		if len(v) > maxHeader {
			return h, &failure{400, "InvalidHeaderValue", fmt.Sprintf("the blob's %s has %d bytes; at most %d are allowed", name, len(v), maxHeader)}
		}
	}
	if h.ContentType == "" {
		h.ContentType = "application/octet-stream"
	}
	if v := x.r.Header.Get("x-ms-blob-content-md5"); v != "" {
		b, err := base64.StdEncoding.DecodeString(v)
		if err != nil || len(b) != 16 {
			return h, &failure{400, "InvalidHeaderValue", "x-ms-blob-content-md5 is not a base64-encoded MD5 hash"}
		}
		h.ContentMD5 = b
	}
	return h, nil
}

// receive puts the body on the disk and checks it.
func (x *exchange) receive(wantMD5 bool) (*store.Part, *checksums, error) {
	content, n, err := x.content()
	if err != nil {
		return nil, nil, err
	}
	body := newChecksums(content, x.r.Header, bodySums, wantMD5)
	part, err := x.store.Write(x.r.Context(), x.ref, body, n)
	if err != nil {
		return nil, nil, err
	}
	x.metrics.received.Add(float64(n))
	// The store stops after n bytes, which is before the last checksums of a structured body.
	if _, err = io.Copy(io.Discard, content); err == nil {
		err = body.check(x.w.Header())
	}
	if err != nil {
		part.Discard()
		return nil, nil, err
	}
	x.confirmStructuredBody()
	return part, body, nil
}

// newProperties returns the headers and metadata of a blob that Put Blob or Put Blob From URL
// creates. For own, see headers.
func (x *exchange) newProperties(own bool) (p store.Properties, err error) {
	if t := x.r.Header.Get("x-ms-blob-type"); !strings.EqualFold(t, "BlockBlob") {
		return p, &failure{400, "InvalidHeaderValue", "x-ms-blob-type must be BlockBlob"}
	}
	if p.Headers, err = x.headers(own); err != nil {
		return p, err
	}
	p.Metadata, err = x.metadata()
	return p, err
}

// putBlob makes a blob in one piece.
func (x *exchange) putBlob() error {
	p, err := x.newProperties(true)
	if err != nil {
		return err
	}
	part, body, err := x.receive(true)
	if err != nil {
		return err
	}
	return x.storeBlob(part, body, p)
}

// storeBlob makes a part the content of the blob, or discards the part, and answers the request.
func (x *exchange) storeBlob(part *store.Part, sums *checksums, p store.Properties) (err error) {
	defer part.Discard()
	if p.ContentMD5 == nil {
		p.ContentMD5 = sums.md5.Sum(nil)
	}
	if p, err = x.store.Put(x.r.Context(), x.ref, part, p, x.checkReplace); err != nil {
		return err
	}
	if err := x.store.Forget(x.r.Context(), x.ref); err != nil {
		return err
	}
	x.created(&p)
	return nil
}

// created answers for a blob that was made.
func (x *exchange) created(p *store.Properties) {
	x.tag(p)
	x.w.Header().Set("x-ms-request-server-encrypted", "false")
	x.answer(http.StatusCreated)
}

// tag says which state of a blob an answer is about.
func (x *exchange) tag(p *store.Properties) {
	x.w.Header()["ETag"] = []string{`"` + p.ETag + `"`} // Java looks for this spelling
	x.w.Header().Set("Last-Modified", p.Modified.Format(http.TimeFormat))
}

func (x *exchange) setMetadata() error {
	m, err := x.metadata()
	if err != nil {
		return err
	}
	return x.change(func(p *store.Properties) { p.Metadata = m })
}

func (x *exchange) setHeaders() error {
	h, err := x.headers(false)
	if err != nil {
		return err
	}
	return x.change(func(p *store.Properties) { p.Headers, p.Copy = h, nil })
}

func (x *exchange) change(do func(*store.Properties)) error {
	p, err := x.store.Change(x.r.Context(), x.ref, func(p *store.Properties) error {
		if err := x.checkWrite(p); err != nil {
			return err
		}
		do(p)
		return nil
	})
	if err != nil {
		return err
	}
	x.tag(&p)
	x.w.Header().Set("x-ms-request-server-encrypted", "false")
	x.answer(http.StatusOK)
	return nil
}

func (x *exchange) deleteBlob() error {
	const header = "x-ms-delete-snapshots"
	switch snapshots := x.r.Header.Get(header); strings.ToLower(snapshots) {
	case "", "include":
	case "only":
		return x.deleteSnapshots()
	default:
		return badHeader(header, snapshots, "include or only")
	}
	if err := x.store.Delete(x.r.Context(), x.ref, x.checkWrite); err != nil {
		return err
	}
	x.w.Header().Set("x-ms-delete-type-permanent", "true")
	x.answer(http.StatusAccepted)
	return nil
}

// deleteSnapshots answers a request to delete a blob's snapshots but keep the blob. No blob has
// snapshots, so only the checks remain.
func (x *exchange) deleteSnapshots() error {
	p, err := x.store.Stat(x.r.Context(), x.ref)
	if err != nil {
		return err
	}
	if err := x.checkWrite(&p); err != nil {
		return err
	}
	x.answer(http.StatusAccepted)
	return nil
}
