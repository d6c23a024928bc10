package rest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/files/structured"
)

const structuredBody = "x-ms-structured-body: XSM/1.0; properties=crc64"

// wrapped returns content as a structured message.
func wrapped(t *testing.T, content string) string {
	t.Helper()
	var message strings.Builder
	if _, err := structured.Write(&message, strings.NewReader(content), int64(len(content))); err != nil {
		t.Fatal(err)
	}
	return message.String()
}

func contentLength(n int) string { return fmt.Sprint("x-ms-structured-content-length: ", n) }

func TestStructuredBodiesAreUnwrappedAndWrapped(t *testing.T) {
	d := newSharedDir(t)
	for _, content := range []string{"", "123456789"} {
		d.has(d.ok(201, "PUT", "/uploads/a", wrapped(t, content), block, structuredBody, contentLength(len(content))), structuredBody)
		if a := d.ok(200, "GET", "/uploads/a", ""); a.body != content {
			t.Errorf("the blob is %q, want %q", a.body, content)
		}
		a := d.ok(200, "GET", "/uploads/a", "", structuredBody)
		d.has(a, structuredBody, contentLength(len(content)), fmt.Sprint("Content-Length: ", len(a.body)))
		if a.body != wrapped(t, content) || a.Get("Content-MD5") != "" {
			t.Errorf("the download is %q with the Content-MD5 %q", a.body, a.Get("Content-MD5"))
		}
	}

	d.has(d.ok(201, "PUT", "/uploads/b?comp=block&blockid=AAAA", wrapped(t, "abcdef"), structuredBody, contentLength(6)), structuredBody)
	d.ok(201, "PUT", "/uploads/b?comp=blocklist", "<BlockList><Latest>AAAA</Latest></BlockList>")
	a := d.ok(206, "GET", "/uploads/b", "", structuredBody, "x-ms-range: bytes=2-99")
	d.has(a, structuredBody, contentLength(4), "Content-Range: bytes 2-5/6")
	if a.body != wrapped(t, "cdef") {
		t.Errorf("the range is %q", a.body)
	}
}

func TestPutBlobConfirmsItsCRC64(t *testing.T) {
	d := newSharedDir(t)
	const crc = "x-ms-content-crc64: iJh5CoYUi64="
	d.has(d.ok(201, "PUT", "/uploads/a", "123456789", block, crc), crc)
}

func TestABadStructuredBodyStoresNothing(t *testing.T) {
	d := newSharedDir(t)
	d.ok(201, "PUT", "/uploads/a", "old", block)
	good := wrapped(t, "new")
	for _, c := range []struct {
		body, code string
		headers    []string
	}{
		{strings.Replace(good, "new", "now", 1), "Crc64Mismatch", []string{structuredBody, contentLength(3)}},
		{good[:len(good)-8] + "12345678", "Crc64Mismatch", []string{structuredBody, contentLength(3)}},
		{good[:len(good)-1], "InvalidInput", []string{structuredBody, contentLength(3)}},
		{"new", "InvalidInput", []string{structuredBody, contentLength(3)}},
		{good, "InvalidInput", []string{structuredBody, contentLength(2)}},
		{good, "InvalidHeaderValue", []string{structuredBody, contentLength(-3)}},
		{good, "MissingRequiredHeader", []string{structuredBody}},
		{good, "InvalidHeaderValue", []string{"x-ms-structured-body: XSM/2.0", contentLength(3)}},
	} {
		d.want(d.call("PUT", "/uploads/a", c.body, append(c.headers, block)...), 400, c.code)
		d.want(d.call("PUT", "/uploads/a?comp=block&blockid=AAAA", c.body, c.headers...), 400, c.code)
	}
	d.want(d.call("PUT", "/uploads/a?comp=blocklist", good, structuredBody, contentLength(3)), 400, "UnsupportedHeader")
	d.want(d.call("GET", "/uploads/a", "", structuredBody, "x-ms-range: bytes=0-1", "x-ms-range-get-content-md5: true"), 400, "InvalidHeaderValue")
	if a := d.ok(200, "GET", "/uploads/a", ""); a.body != "old" {
		t.Errorf("the blob is %q", a.body)
	}
	d.contains(d.ok(200, "GET", "/uploads/a?comp=blocklist&blocklisttype=all", ""), "<UncommittedBlocks></UncommittedBlocks>")
	if left, err := os.ReadDir(filepath.Join(d.limits.Dir, ".gemello", "parts")); err != nil || len(left) > 0 {
		t.Errorf("the temporary files %v are left: %v", left, err)
	}
}
