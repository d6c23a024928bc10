package rest

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/files/sas"
)

const (
	batchType      = "multipart/mixed; boundary=batch_1"
	accountBatch   = "/?comp=batch"
	containerBatch = "/uploads?restype=container&comp=batch"
)

// batchOf joins the texts of sub-requests in the way of the SDK for Node.js, which has no line break
// between a sub-request's empty line and the next boundary.
func batchOf(requests ...string) string {
	var b strings.Builder
	for i, r := range requests {
		fmt.Fprintf(&b, "--batch_1\r\nContent-Type: application/http\r\nContent-Transfer-Encoding: binary\r\nContent-ID: %d\r\n\r\n%s", i, r)
	}
	return b.String() + "--batch_1--\r\n"
}

// sub returns the text of a sub-request. It is signed with the account key unless its path has a SAS.
func (d *sharedDir) sub(method, path string, headers ...string) string {
	d.Helper()
	r := d.request(method, path, "", headers...)
	if !strings.Contains(path, "sig=") {
		d.key.Sign(r, d.now())
	}
	var b strings.Builder
	if err := r.Header.Write(&b); err != nil {
		d.Fatal(err)
	}
	return method + " " + path + " HTTP/1.1\r\n" + b.String() + "\r\n"
}

// results sends a batch and checks the status and error code of each sub-response.
func (d *sharedDir) results(path string, requests []string, want ...string) answer {
	d.Helper()
	a := d.ok(202, "POST", path, batchOf(requests...), "Content-Type: "+batchType)
	parts := multipart.NewReader(strings.NewReader(a.body), strings.TrimPrefix(a.Get("Content-Type"), "multipart/mixed; boundary="))
	var got []string
	for i := range len(want) + 1 {
		part, err := parts.NextPart()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil || part.Header.Get("Content-ID") != fmt.Sprint(i) {
			d.Fatalf("part %d of %s: %v", i, a.body, err)
		}
		res, err := http.ReadResponse(bufio.NewReader(part), nil)
		if err != nil {
			d.Fatal(err)
		}
		res.Body.Close()
		got = append(got, strings.TrimSpace(fmt.Sprint(res.StatusCode, " ", res.Header.Get("x-ms-error-code"))))
	}
	if !slices.Equal(got, want) {
		d.Errorf("the results are %q, want %q", got, want)
	}
	return a
}

func (d *sharedDir) create(names ...string) {
	d.Helper()
	for _, name := range names {
		d.ok(201, "PUT", "/uploads/"+name, "x", block)
	}
}

func TestEachDeletionInABatchHasItsOwnResult(t *testing.T) {
	// The SDK for Node.js sends the last form if the account's name is in the endpoint's path.
	for _, path := range []string{accountBatch, containerBatch, "/gemello?restype=container&comp=batch"} {
		d := newSharedDir(t)
		d.create("a%20b", "leased", "mine", "changed")
		d.want(d.lease("/uploads/leased", "acquire", forever, proposeA), 201, "")
		d.want(d.lease("/uploads/mine", "acquire", forever, proposeB), 201, "")
		a := d.results(path, []string{
			d.sub("DELETE", "/uploads/missing"),
			d.sub("DELETE", "/uploads/a%20b") + "\r\n", // as in the SDK for Python
			d.sub("DELETE", "/uploads/leased"),
			d.sub("DELETE", "/gemello/uploads/mine", withB),
			d.sub("DELETE", "/uploads/changed", `If-Match: "0x1"`),
		}, "404 BlobNotFound", "202", "412 LeaseIdMissing", "202", "412 ConditionNotMet")
		d.contains(a, "Content-ID: 0\r\n")
		d.contains(a, "x-ms-error-code: BlobNotFound\r\n")
		for name, status := range map[string]int{"a%20b": 404, "mine": 404, "leased": 200, "changed": 200} {
			if got := d.call("HEAD", "/uploads/"+name, ""); got.status != status {
				t.Errorf("after a batch to %s, the blob %s has the status %d, want %d", path, name, got.status, status)
			}
		}
	}
}

func TestASubRequestDoesNotInheritTheCredentialsOfItsBatch(t *testing.T) {
	d := newSharedDir(t)
	d.create("a", "b")
	expired := d.key.Query(sas.Grant{Container: "uploads", Permissions: "d", Expires: d.now().Add(-time.Second)})
	d.results(accountBatch, []string{
		"DELETE /uploads/a HTTP/1.1\r\n\r\n",
		strings.Replace(d.sub("DELETE", "/uploads/b"), "/uploads/b", "/uploads/a", 1),
		d.sub("DELETE", "/uploads/a"+d.sas("b", "d")),
		d.sub("DELETE", "/uploads/a"+expired),
		d.sub("DELETE", "/uploads/a"+d.sas("a", "rw")),
		d.sub("DELETE", "/uploads/b"+d.sas("b", "d")),
	}, "401 NoAuthenticationInformation", "403 AuthenticationFailed", "403 AuthenticationFailed", "403 AuthenticationFailed", "403 AuthorizationPermissionMismatch", "202")

	// The batch needs its own permission too, which a device's upload URL does not give.
	requests := []string{d.sub("DELETE", "/uploads/a")}
	withSAS := func(blob, permissions string) string { return containerBatch + "&" + d.sas(blob, permissions)[1:] }
	d.want(d.call("POST", withSAS("a", "rw"), batchOf(requests...), "Content-Type: "+batchType), 403, "AuthenticationFailed")
	d.want(d.call("POST", withSAS("", "rl"), batchOf(requests...), "Content-Type: "+batchType), 403, "AuthorizationPermissionMismatch")
	d.results(withSAS("", "d"), requests, "202")
}

func TestSubRequestsComeFromTheAddressOfTheirBatch(t *testing.T) {
	d := newSharedDir(t)
	d.options.Store, d.options.Accepts = d.store, netip.Addr.IsLoopback
	r := d.request("POST", accountBatch, batchOf(d.sub("DELETE", "/uploads/a")), "Content-Type: "+batchType)
	r.RemoteAddr = "127.0.0.1:1234"
	d.key.Sign(r, d.now())
	response := &subResponse{header: http.Header{}}
	New(d.options).ServeHTTP(response, r)
	d.contains(answer{body: response.body.String()}, "BlobNotFound")
}

func TestAnInvalidBatchDeletesNothing(t *testing.T) {
	d := newSharedDir(t)
	d.create("a")
	del, tier := d.sub("DELETE", "/uploads/a"), d.sub("PUT", "/uploads/a?comp=tier", "x-ms-access-tier: Cool")
	two := batchOf(del, del)
	for _, c := range []struct {
		body       string
		status     int
		code, text string
	}{
		{batchOf(), 400, "InvalidInput", "no sub-requests"},
		{"", 400, "InvalidInput", "not a complete multipart message"},
		{two[:len(two)-20], 400, "InvalidInput", "sub-request 2 is not followed by a boundary"},
		{two[:strings.Index(two, "Content-ID: 1")], 400, "InvalidInput", "closing boundary"},
		{batchOf(del, "nonsense\r\n"), 400, "InvalidInput", "sub-request 2 is not a valid HTTP request"},
		{batchOf(del, d.sub("DELETE", "/uploads/a", "Content-Length: 5")), 400, "InvalidInput", "must not have a body"},
		{batchOf(del, d.sub("DELETE", "/uploads?restype=container")), 400, "InvalidInput", "does not name a blob"},
		{batchOf(del, d.sub("POST", containerBatch)), 400, "InvalidInput", "does not name a blob"},
		{batchOf(del, d.sub("GET", "/uploads/a")), 400, "InvalidInput", "not a Delete Blob request"},
		{batchOf(del, d.sub("DELETE", "/uploads2/a")), 400, "InvalidInput", "uploads2"},
		{batchOf(del, tier), 400, "AllBatchSubRequestsShouldBeSameApi", "Set Blob Tier"},
		{batchOf(tier), 501, "NotImplemented", "Set Blob Tier"},
		{batchOf(slices.Repeat([]string{del}, maxSubRequests+1)...), 400, "ExceedsMaxBatchRequestCount", "256"},
		{two + strings.Repeat(" ", maxBatchBody), 413, "RequestBodyTooLarge", "4 MiB"},
	} {
		d.contains(d.want(d.call("POST", containerBatch, c.body, "Content-Type: "+batchType), c.status, c.code), c.text)
	}
	d.want(d.call("POST", containerBatch, two, "Content-Type: multipart/mixed"), 400, "InvalidHeaderValue")

	want := append([]string{"202"}, slices.Repeat([]string{"404 BlobNotFound"}, maxSubRequests-1)...)
	d.results(containerBatch, slices.Repeat([]string{del}, maxSubRequests), want...)
}

func TestABoundaryMayComeWithOrWithoutQuotes(t *testing.T) {
	const boundary = "===============7388955403033236182==" // as in the asynchronous SDK for Python
	body := strings.ReplaceAll(batchOf("DELETE /uploads/a HTTP/1.1\r\n\r\n"), "batch_1", boundary)
	for _, form := range []string{`multipart/mixed; boundary=%s`, `Multipart/Mixed;charset=utf-8; boundary="%s"; a=b`} {
		if requests, err := readBatch(fmt.Sprintf(form, boundary), []byte(body)); len(requests) != 1 {
			t.Errorf("%s results in %d sub-requests: %v", form, len(requests), err)
		}
	}
}

func TestDeletingOnlySnapshotsKeepsTheBlob(t *testing.T) {
	d := newSharedDir(t)
	d.create("a")
	d.ok(202, "DELETE", "/uploads/a", "", "x-ms-delete-snapshots: only")
	d.want(d.call("DELETE", "/uploads/a", "", "x-ms-delete-snapshots: some"), 400, "InvalidHeaderValue")
	d.ok(202, "DELETE", "/uploads/a", "", "x-ms-delete-snapshots: include")
	d.want(d.call("DELETE", "/uploads/a", "", "x-ms-delete-snapshots: only"), 404, "BlobNotFound")
}

func FuzzReadBatch(f *testing.F) {
	const del = "DELETE /uploads/a?timeout=1 HTTP/1.1\r\nContent-Length: 0\r\n\r\n"
	f.Add(batchType, []byte(batchOf(del, del+"\r\n")))
	f.Add(batchType, []byte(batchOf("PUT /uploads/a?comp=tier HTTP/1.1\r\n\r\n")))
	f.Fuzz(func(t *testing.T, contentType string, body []byte) {
		requests, err := readBatch(contentType, body)
		if err == nil {
			if len(requests) == 0 || len(requests) > maxSubRequests {
				t.Fatalf("accepted %d sub-requests", len(requests))
			}
			err = new(exchange).checkBatch(requests)
		}
		if err != nil && classify(err).code == "InternalError" {
			t.Fatalf("the error has no code for the client: %v", err)
		}
		for _, r := range requests {
			if strings.ContainsAny(r.contentID, "\r\n") {
				t.Fatalf("the content ID %q would add a line to the response", r.contentID)
			}
		}
	})
}
