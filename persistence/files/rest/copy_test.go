package rest

import (
	"context"
	"crypto/md5" //nolint:gosec // the protocol's
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/files/sas"
)

// from returns the header that names a path of this hub as the source of a copy.
func from(path string) string { return "x-ms-copy-source: " + hubURL + path }

func md5Of(content string) string {
	sum := md5.Sum([]byte(content)) //nolint:gosec // the protocol's
	return base64.StdEncoding.EncodeToString(sum[:])
}

// copyForms are the four operations that take a source.
var copyForms = []struct {
	query, header string
	status        int
}{
	{"", "x-ms-requires-sync: false", 202},
	{"", "x-ms-requires-sync: true", 202},
	{"", block, 201},
	{"comp=block&blockid=AAAA", "x-ms-source-range: bytes=0-", 201},
}

// wantOfEachCopy tries every form of copy. A status of 0 means that the copy must succeed.
func (d *sharedDir) wantOfEachCopy(status int, code, to string, headers ...string) {
	d.Helper()
	separator := "?"
	if strings.Contains(to, "?") {
		separator = "&"
	}
	for _, form := range copyForms {
		a := d.call("PUT", to+separator+form.query, "", append(headers, form.header)...)
		if status == 0 {
			d.want(a, form.status, "")
		} else {
			d.want(a, status, code)
		}
	}
}

// These are the requests of rclone move: Copy Blob with an unsigned source, and then Delete Blob.
func TestCopyBlobKeepsContentPropertiesAndBlocks(t *testing.T) {
	d := newSharedDir(t)
	const source = "/uploads/in%2Fa%20b+c"
	d.ok(201, "PUT", source+"?comp=block&blockid=AAAA", "content")
	d.ok(201, "PUT", source+"?comp=blocklist", "<BlockList><Latest>AAAA</Latest></BlockList>",
		"x-ms-blob-content-type: image/jpeg", "x-ms-blob-content-md5: "+md5Of("content"), "x-ms-meta-mtime: then")
	d.want(d.lease(source, "acquire", forever, proposeA), 201, "")

	copied := d.ok(202, "PUT", "/uploads/out/a", "", from(source))
	d.has(copied, "x-ms-copy-status: success")
	d.ok(202, "DELETE", source, "", withA)
	id := copied.Get("x-ms-copy-id")
	a := d.ok(200, "GET", "/uploads/out/a", "")
	d.contains(a, "content")
	d.has(a, "ETag: "+copied.Get("ETag"), "Content-Type: image/jpeg", "Content-MD5: "+md5Of("content"), "x-ms-meta-mtime: then",
		"x-ms-lease-state: available", "x-ms-copy-id: "+id, "x-ms-copy-status: success", "x-ms-copy-progress: 7/7", from(source),
		"x-ms-copy-completion-time: "+d.now().Format(http.TimeFormat))
	d.contains(d.ok(200, "GET", "/uploads/out/a?comp=blocklist", ""), "<Name>AAAA</Name><Size>7</Size>")
	d.contains(d.ok(200, "GET", "/uploads?restype=container&comp=list&include=copy", ""), "<CopyId>"+id+"</CopyId><CopyStatus>success</CopyStatus>")
	d.want(d.call("PUT", "/uploads/out/a?comp=copy&copyid="+id, "", "x-ms-copy-action: abort"), 409, "NoPendingCopyOperation")

	// A copy onto itself replaces the metadata. The source's signature is not disclosed to readers.
	d.ok(202, "PUT", "/uploads/out/a", "", from("/gemello/uploads/out/a"+d.sas("out/a", "r")), "x-ms-meta-new: 1")
	a = d.ok(200, "GET", "/uploads/out/a", "")
	d.contains(a, "content")
	d.has(a, "x-ms-meta-new: 1", "x-ms-meta-mtime: ", from("/gemello/uploads/out/a"))
	d.ok(200, "PUT", "/uploads/out/a?comp=properties", "")
	d.has(d.ok(200, "HEAD", "/uploads/out/a", ""), "x-ms-copy-id: ")
}

// These are the requests of rclone for a file above its copy cutoff.
func TestBlocksAreCopiedFromRanges(t *testing.T) {
	d := newSharedDir(t)
	d.ok(201, "PUT", "/uploads/a", "0123456789", block)
	stage := func(id, bytes string, headers ...string) answer {
		return d.call("PUT", "/uploads/b?comp=block&blockid="+id, "", append(headers, from("/uploads/a"+d.sas("a", "r")), "x-ms-source-range: "+bytes)...)
	}
	d.has(d.want(stage("AAAA", "bytes=0-3", "x-ms-source-content-md5: "+md5Of("0123")), 201, ""), "Content-MD5: "+md5Of("0123"))
	d.want(stage("AAAB", "bytes=6-99"), 201, "")
	d.want(stage("AAAA", "bytes=1-4", "x-ms-source-content-md5: "+md5Of("0123")), 400, "Md5Mismatch")
	d.want(stage("AAAA", "bytes=1-4", "x-ms-source-content-crc64: AAAAAAAAAAA="), 400, "Crc64Mismatch")
	d.want(stage("AAAA", "bytes=10-12"), 416, "CannotVerifyCopySource")
	d.want(stage("AAAA", "bytes=4-1"), 400, "InvalidHeaderValue")
	d.ok(201, "PUT", "/uploads/b?comp=blocklist", "<BlockList><Latest>AAAB</Latest><Latest>AAAA</Latest></BlockList>")
	if a := d.ok(200, "GET", "/uploads/b", ""); a.body != "67890123" {
		t.Errorf("the blob contains %q", a.body)
	}
}

func TestPutBlobFromURLMergesProperties(t *testing.T) {
	d := newSharedDir(t)
	d.ok(201, "PUT", "/uploads/a", "content", block, "Content-Type: image/jpeg", "Content-Language: de")
	d.has(d.ok(201, "PUT", "/uploads/b", "", block, from("/uploads/a"), "x-ms-blob-content-language: en"), "Content-MD5: "+md5Of("content"))
	a := d.ok(200, "GET", "/uploads/b", "")
	d.contains(a, "content")
	d.has(a, "Content-Type: image/jpeg", "Content-Language: en")
	d.ok(201, "PUT", "/uploads/b", "", block, from("/uploads/a"), "x-ms-copy-source-blob-properties: false")
	d.has(d.ok(200, "HEAD", "/uploads/b", ""), "Content-Type: application/octet-stream", "Content-Language: ")
}

func TestTheSourceOfACopyNeedsItsOwnPermission(t *testing.T) {
	d := newSharedDir(t)
	var created time.Time
	d.options.CheckBinding = func(_ context.Context, folder, _ string, _ netip.Addr) (time.Time, error) {
		if folder == "disabled" {
			return created, fmt.Errorf("%w: the device is disabled", sas.ErrRefused)
		}
		return created, nil
	}
	upload := func(blob string) string {
		return d.key.Query(sas.Grant{Container: "uploads", Blob: blob, Permissions: "rw", Expires: d.now().Add(2 * time.Hour), Binding: "b"})
	}
	d.ok(201, "PUT", "/private?restype=container", "")
	for _, path := range []string{"/uploads/dev2/x", "/uploads/disabled/x", "/private/x"} {
		d.ok(201, "PUT", path, "secret", block)
	}
	expired := d.sas("dev2/x", "r")
	d.advance(3600)
	to := "/uploads/dev1/x" + upload("dev1/x")
	for _, source := range []string{
		"/uploads/dev2/x", "/uploads/dev2/missing", "/uploads/dev2/x" + upload("dev1/x"), "/uploads/dev1/x/../../dev2/x",
		"/uploads/dev2/x" + d.sas("dev2/x", "w"), "/uploads/dev2/x" + expired, "/uploads/disabled/x" + upload("disabled/x"),
	} {
		d.wantOfEachCopy(403, "CannotVerifyCopySource", to, from(source))
	}
	d.wantOfEachCopy(403, "CannotVerifyCopySource", "/uploads/dev1/x"+d.sas("", "rw"), from("/private/x"))
	d.wantOfEachCopy(403, "CannotVerifyCopySource", "/uploads/dev1/x"+d.sas("", "w"), from("/uploads/dev2/x"))
	d.wantOfEachCopy(403, "CannotVerifyCopySource", "/uploads/dev1/x", from("/uploads/dev2/x"+expired))
	d.wantOfEachCopy(403, "AuthorizationPermissionMismatch", "/uploads/dev1/x"+d.sas("", "r"), from("/uploads/dev2/x"))
	d.want(d.call("GET", "/uploads/dev1/x?comp=blocklist&blocklisttype=all", ""), 404, "BlobNotFound")

	d.wantOfEachCopy(0, "", to, from("/uploads/dev2/x"+d.sas("dev2/x", "r")))
	d.wantOfEachCopy(0, "", "/uploads/dev1/x"+d.sas("", "rw"), from("/uploads/dev2/x"))

	// A device cannot copy the files of an earlier device that had the same ID.
	created = time.Now().Add(time.Hour)
	d.wantOfEachCopy(404, "CannotVerifyCopySource", "/uploads/dev2/y"+upload("dev2/y"), from("/uploads/dev2/x"+upload("dev2/x")))
}

func TestASourceOutsideTheHubIsNeverRequested(t *testing.T) {
	other := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Errorf("the hub requested %s", r.URL) }))
	defer other.Close()
	d := newSharedDir(t)
	d.options.Hostnames = []string{"127.0.0.1", "alias.test"}
	d.ok(201, "PUT", "/uploads/a", "x", block)
	// The other server has an address of the hub but another port. The name localhost is not the hub's.
	foreign := strings.Replace(other.Listener.Addr().String(), "127.0.0.1", "localhost", 1)
	for _, source := range []string{other.URL + "/uploads/a", "http://" + foreign + "/uploads/a" + d.sas("a", "r"), "http://hub.test@" + foreign + "/uploads/a"} {
		d.wantOfEachCopy(404, "CannotVerifyCopySource", "/uploads/b", "x-ms-copy-source: "+source)
	}
	for _, source := range []string{"file:///uploads/a", "/uploads/a", "https://%", hubURL + "/uploads", hubURL + "/uploads/" + strings.Repeat("a", maxCopySource)} {
		d.wantOfEachCopy(400, "InvalidHeaderValue", "/uploads/b", "x-ms-copy-source: "+source)
	}
	d.want(d.call("HEAD", "/uploads/b", ""), 404, "BlobNotFound")
	for _, source := range []string{"https://ALIAS.test:443/uploads/a", "https://alias.test:8443/uploads/a" + d.sas("a", "r")} {
		d.wantOfEachCopy(0, "", "/uploads/b", "x-ms-copy-source: "+source)
	}
}

func TestCopiesCheckConditions(t *testing.T) {
	d := newSharedDir(t)
	tag := d.ok(201, "PUT", "/uploads/a", "", block).Get("ETag")
	d.want(d.call("PUT", "/uploads/b", "", from("/uploads/missing")), 404, "BlobNotFound")
	d.wantOfEachCopy(404, "CannotVerifyCopySource", "/uploads/b", from("/uploads/missing"+d.sas("", "r")))
	d.wantOfEachCopy(404, "CannotVerifyCopySource", "/uploads/b", from("/uploads/a?snapshot=2026-01-01"))
	d.wantOfEachCopy(412, "SourceConditionNotMet", "/uploads/b", from("/uploads/a"), `x-ms-source-if-match: "0x1"`)
	d.wantOfEachCopy(412, "SourceConditionNotMet", "/uploads/b", from("/uploads/a"), "x-ms-source-if-none-match: "+tag)
	d.wantOfEachCopy(412, "LeaseNotPresentWithBlobOperation", "/uploads/b", from("/uploads/a"), "x-ms-source-lease-id: "+idA)
	d.want(d.call("PUT", "/uploads/b", "body", from("/uploads/a")), 400, "InvalidHeaderValue")
	d.want(d.call("PUT", "/other/b", "", from("/uploads/a")), 404, "ContainerNotFound")
	d.ok(202, "PUT", "/uploads/b", "", from("/uploads/a"), "x-ms-source-if-match: "+tag, "If-None-Match: *")
	d.want(d.call("PUT", "/uploads/b", "", from("/uploads/a"), "If-None-Match: *"), 409, "BlobAlreadyExists")
}

func TestCopiesObeyTheStorageLimits(t *testing.T) {
	d := newSharedDir(t)
	d.ok(201, "PUT", "/uploads/dev1/a", strings.Repeat("x", 100<<10), block)
	unlimited := d.limits
	d.limits.MaxFile = 50 << 10
	d.wantOfEachCopy(413, "RequestBodyTooLarge", "/uploads/dev1/b", from("/uploads/dev1/a"))
	d.limits = unlimited
	d.limits.MaxTotal = 150 << 10
	d.wantOfEachCopy(403, "AccountQuotaExceeded", "/uploads/dev2/b", from("/uploads/dev1/a"))
	d.limits = unlimited
	d.limits.Folders, d.limits.MaxFolder = "uploads", 150<<10
	d.wantOfEachCopy(403, "AccountQuotaExceeded", "/uploads/dev1/b", from("/uploads/dev1/a"))
	d.ok(202, "PUT", "/uploads/dev2/b", "", from("/uploads/dev1/a"))
	d.limits = unlimited
	d.limits.KeepFree, d.limits.Free = 1<<20, func() (int64, bool) { return 1<<20 + 50<<10, true }
	d.wantOfEachCopy(503, "ServerBusy", "/uploads/dev1/b", from("/uploads/dev1/a"))
	d.want(d.call("GET", "/uploads/dev1/b?comp=blocklist&blocklisttype=all", ""), 404, "BlobNotFound")
}
