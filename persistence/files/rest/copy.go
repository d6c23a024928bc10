package rest

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/gemello/gemello/persistence/files/store"
)

// copyBlob implements Copy Blob and its synchronous form, Copy Blob From URL.
//
// Both forms finish the copy before they respond, which Azure also does within one account. No
// copy is ever pending, so a crash cannot leave a partial destination behind.
func (x *exchange) copyBlob() error {
	metadata, err := x.metadata()
	if err != nil {
		return err
	}
	synchronous := strings.EqualFold(x.r.Header.Get("x-ms-requires-sync"), "true")
	src, err := x.openSource(true, !synchronous)
	if err != nil {
		return err
	}
	defer src.Close()
	if x.r.Header.Get(sourcePrefix+"content-md5") != "" {
		if _, err := x.checkSourceSums(src, 0, src.Size, true); err != nil {
			return err
		}
	}
	if len(metadata) == 0 {
		metadata = src.Metadata
	}
	p := store.Properties{
		Headers: src.Headers, Metadata: metadata,
		Copy: &store.CopyInfo{ID: newGUID(), Source: src.url, Completed: x.now().UTC().Truncate(time.Second)},
	}
	if p, err = x.store.Copy(x.r.Context(), x.ref, src.Source, p, x.checkReplace); err != nil {
		return err
	}
	x.metrics.copied.Add(float64(p.Size))
	if err := x.store.Forget(x.r.Context(), x.ref); err != nil {
		return err
	}
	x.tag(&p)
	x.w.Header().Set("x-ms-copy-id", p.Copy.ID)
	x.w.Header().Set("x-ms-copy-status", "success")
	x.answer(http.StatusAccepted)
	return nil
}

// abortCopy implements Abort Copy Blob, which always fails because no copy is ever pending.
func (x *exchange) abortCopy() error {
	p, err := x.store.Stat(x.r.Context(), x.ref)
	if err != nil {
		return err
	}
	if err := x.checkLeaseWrite(p.Lease); err != nil {
		return err
	}
	return &failure{http.StatusConflict, "NoPendingCopyOperation", "there is no pending copy to abort; the hub completes each copy before it responds"}
}

// putBlobFromURL implements Put Blob From URL. Headers and metadata in the request replace those
// of the source.
func (x *exchange) putBlobFromURL() error {
	p, err := x.newProperties(false)
	if err != nil {
		return err
	}
	src, err := x.openSource(false, false)
	if err != nil {
		return err
	}
	defer src.Close()
	if !strings.EqualFold(x.r.Header.Get("x-ms-copy-source-blob-properties"), "false") {
		p.ContentType = cmp.Or(x.r.Header.Get("x-ms-blob-content-type"), src.ContentType)
		p.ContentEncoding = cmp.Or(p.ContentEncoding, src.ContentEncoding)
		p.ContentLanguage = cmp.Or(p.ContentLanguage, src.ContentLanguage)
		p.ContentDisposition = cmp.Or(p.ContentDisposition, src.ContentDisposition)
		p.CacheControl = cmp.Or(p.CacheControl, src.CacheControl)
	}
	if len(p.Metadata) == 0 {
		p.Metadata = src.Metadata
	}
	part, sums, err := x.copyPart(src, 0, src.Size, true)
	if err != nil {
		return err
	}
	return x.storeBlob(part, sums, p)
}

// putBlockFromURL implements Put Block From URL.
func (x *exchange) putBlockFromURL() error {
	src, err := x.openSource(false, false)
	if err != nil {
		return err
	}
	defer src.Close()
	const header = sourcePrefix + "range"
	text := x.r.Header.Get(header)
	first, size, ranged, err := readRange(text, src.Size)
	if err != nil {
		return cannotVerify(http.StatusRequestedRangeNotSatisfiable, "%v", err)
	}
	if text != "" && !ranged {
		return badHeader(header, text, "bytes=FIRST-LAST")
	}
	part, _, err := x.copyPart(src, first, size, false)
	if err != nil {
		return err
	}
	return x.storeBlock(part)
}

// copyPart is like receive, but takes a range of the source instead of the request's body.
func (x *exchange) copyPart(src copySource, first, size int64, wantMD5 bool) (*store.Part, *checksums, error) {
	part, err := x.store.WriteFrom(x.r.Context(), x.ref, src.Source, first, size)
	if err != nil {
		return nil, nil, err
	}
	x.metrics.copied.Add(float64(size))
	sums, err := x.checkSourceSums(src, first, size, wantMD5)
	if err != nil {
		part.Discard()
		return nil, nil, err
	}
	return part, sums, nil
}

// checkSourceSums compares a range of the source with the checksums in the request, and puts a
// checksum into the response. It stops when the client disconnects.
func (x *exchange) checkSourceSums(src copySource, first, size int64, wantMD5 bool) (*checksums, error) {
	const step = 4 << 20
	sums := newChecksums(src.Section(first, size), x.r.Header, sourceSums, wantMD5)
	for left := size; left > 0; left -= step {
		if err := x.r.Context().Err(); err != nil {
			return nil, err
		}
		if _, err := io.CopyN(io.Discard, sums, min(left, step)); err != nil {
			return nil, fmt.Errorf("cannot read the copy source: %w", err)
		}
	}
	return sums, sums.check(x.w.Header())
}

// copyFields describe the copy that created a blob, in response headers and in listings.
type copyFields struct {
	CopyID             string `xml:"CopyId,omitempty"`
	CopyStatus         string `xml:",omitempty"`
	CopySource         string `xml:",omitempty"`
	CopyProgress       string `xml:",omitempty"`
	CopyCompletionTime string `xml:",omitempty"`
}

func copyFieldsOf(p *store.Properties) copyFields {
	if p.Copy == nil {
		return copyFields{}
	}
	return copyFields{p.Copy.ID, "success", p.Copy.Source, fmt.Sprintf("%d/%d", p.Size, p.Size), p.Copy.Completed.Format(http.TimeFormat)}
}

// describeCopy sets the response headers that describe the copy that created a blob.
func (x *exchange) describeCopy(p *store.Properties) {
	if p.Copy == nil {
		return
	}
	f, h := copyFieldsOf(p), x.w.Header()
	h.Set("x-ms-copy-id", f.CopyID)
	h.Set("x-ms-copy-status", f.CopyStatus)
	h.Set("x-ms-copy-source", f.CopySource)
	h.Set("x-ms-copy-progress", f.CopyProgress)
	h.Set("x-ms-copy-completion-time", f.CopyCompletionTime)
}
