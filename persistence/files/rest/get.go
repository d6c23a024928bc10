package rest

import (
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/gemello/gemello/persistence/files/store"
)

// describe sets the headers that say all about a blob.
func (x *exchange) describe(p *store.Properties) {
	x.tag(p)
	h := x.w.Header()
	for name, v := range map[string]string{
		"Content-Type": p.ContentType, "Content-Encoding": p.ContentEncoding, "Content-Language": p.ContentLanguage,
		"Content-Disposition": p.ContentDisposition, "Cache-Control": p.CacheControl,
	} {
		if v != "" {
			h.Set(name, v)
		}
	}
	if x.grant != nil {
		for name, v := range x.grant.Headers {
			h.Set(name, v)
		}
	}
	for name, v := range p.Metadata {
		h[MetadataPrefix+name] = []string{v} // clients take the name as it is spelled
	}
	h.Set("x-ms-creation-time", p.Created.Format(http.TimeFormat))
	h.Set("x-ms-blob-type", "BlockBlob")
	x.describeLease(p.Lease)
	x.describeCopy(p)
	h.Set("x-ms-server-encrypted", "false")
	h.Set("Accept-Ranges", "bytes")
	// What a device sent is shown by no browser as a page of this host.
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Content-Security-Policy", "sandbox")
}

func (x *exchange) headBlob() error {
	p, err := x.store.Stat(x.r.Context(), x.ref)
	if err != nil {
		return err
	}
	if err := x.checkRead(&p); err != nil {
		return err
	}
	x.describe(&p)
	if p.ContentMD5 != nil {
		x.w.Header().Set("Content-MD5", base64.StdEncoding.EncodeToString(p.ContentMD5))
	}
	if x.r.Method == http.MethodHead {
		x.w.Header().Set("Content-Length", strconv.FormatInt(p.Size, 10))
	}
	x.answer(http.StatusOK)
	return nil
}

func (x *exchange) getBlob() error {
	f, p, err := x.store.Open(x.r.Context(), x.ref)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := x.checkRead(&p); err != nil {
		return err
	}
	text := x.r.Header.Get("x-ms-range")
	if text == "" {
		text = x.r.Header.Get("Range")
	}
	first, n, part, err := readRange(text, p.Size)
	if err != nil {
		x.w.Header().Set("Content-Range", fmt.Sprintf("bytes */%d", p.Size))
		return err
	}
	sumName, sumValue, err := x.rangeChecksum(io.NewSectionReader(f, first, n), part)
	if err != nil {
		return err
	}
	x.describe(&p)
	h := x.w.Header()
	if sumName != "" {
		h.Set(sumName, sumValue)
	}
	status, md5 := http.StatusOK, "Content-MD5"
	if part {
		status = http.StatusPartialContent
		h.Set("Content-Range", fmt.Sprintf("bytes %d-%d/%d", first, first+n-1, p.Size))
	}
	if part || x.structured { // The blob's hash is not the hash of this response's body.
		md5 = "x-ms-blob-content-md5"
	}
	if p.ContentMD5 != nil {
		h.Set(md5, base64.StdEncoding.EncodeToString(p.ContentMD5))
	}
	if _, err := f.Seek(first, io.SeekStart); err != nil {
		return err
	}
	x.sendContent(status, f, n)
	return nil
}

// readRange reads bytes=FIRST-[LAST]. Part is false for all of the blob, as it is for a range
// that can't be read; clients ask for the beginning of an empty blob and expect to be refused.
func readRange(text string, size int64) (first, n int64, part bool, err error) {
	from, to, ok := strings.Cut(strings.TrimPrefix(text, "bytes="), "-")
	if !ok || !strings.HasPrefix(text, "bytes=") || strings.Contains(to, ",") {
		return 0, size, false, nil
	}
	last := size - 1
	if first, err = strconv.ParseInt(from, 10, 64); err != nil || first < 0 {
		return 0, size, false, nil
	}
	if to != "" {
		l, err := strconv.ParseInt(to, 10, 64)
		if err != nil || l < first {
			return 0, size, false, nil //nolint:nilerr // as if there was no range
		}
		last = min(last, l)
	}
	if first >= size {
		return 0, 0, false, &failure{http.StatusRequestedRangeNotSatisfiable, "InvalidRange", fmt.Sprintf("the requested range is outside the blob, which has %d bytes", size)}
	}
	return first, last - first + 1, true, nil
}
