package rest

import (
	"bytes"
	"crypto/md5" //nolint:gosec // the protocol's
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/files/filestest"
	"github.com/gemello/gemello/persistence/files/sas"
	"github.com/gemello/gemello/persistence/files/store"
	"github.com/gemello/gemello/persistence/files/structured"
)

// endpoint is a served store with the container "uploads".
type endpoint struct {
	*testing.T
	url   string
	key   sas.Key
	store *store.Store // nil: another service
}

// serve starts an endpoint, or takes the other service that filestest names.
func serve(t *testing.T) *endpoint {
	t.Helper()
	if address, key, ok := filestest.Service(t); ok {
		e := &endpoint{T: t, url: address, key: key}
		e.signed("DELETE", "/uploads?restype=container", "")
		e.want(e.signed("PUT", "/uploads?restype=container", ""), 201, "")
		return e
	}
	s, err := store.Open(store.Options{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	key, err := sas.NewKey("gemello", []byte("a secret of more than 16 bytes"))
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(New(Options{Store: s, Key: func() (sas.Key, error) { return key, nil }}))
	t.Cleanup(func() { server.Close(); s.Close() })
	if err := s.Create("uploads"); err != nil {
		t.Fatal(err)
	}
	return &endpoint{t, server.URL, key, s}
}

// differs is true on another service, where Azurite does something in its own way, unlike Azure. It
// says what, as that is left out then.
func (e *endpoint) differs(how string) bool {
	if e.store == nil {
		e.Log("left out: " + how)
	}
	return e.store == nil
}

// answer is a response that was read.
type answer struct {
	status int
	http.Header
	body string
}

func (a answer) String() string {
	return fmt.Sprintf("%d %s %.300s", a.status, a.Get("x-ms-error-code"), a.body)
}

// do sends a request as it is; headers are "Name: value".
func (e *endpoint) do(method, path, body string, headers ...string) answer {
	e.Helper()
	r := e.request(method, path, body, headers...)
	return e.send(r)
}

// signed sends a request that is signed with the account key.
func (e *endpoint) signed(method, path, body string, headers ...string) answer {
	e.Helper()
	r := e.request(method, path, body, headers...)
	e.key.Sign(r, time.Now())
	return e.send(r)
}

func (e *endpoint) request(method, path, body string, headers ...string) *http.Request {
	e.Helper()
	r, err := http.NewRequestWithContext(e.Context(), method, e.url+path, strings.NewReader(body))
	if err != nil {
		e.Fatal(err)
	}
	for _, h := range headers {
		name, v, _ := strings.Cut(h, ": ")
		r.Header.Set(name, v)
	}
	return r
}

func (e *endpoint) send(r *http.Request) answer {
	e.Helper()
	res, err := http.DefaultClient.Do(r)
	if err != nil {
		e.Fatal(err)
	}
	defer res.Body.Close()
	b, err := io.ReadAll(res.Body)
	if err != nil {
		e.Fatal(err)
	}
	return answer{res.StatusCode, res.Header, string(b)}
}

// azuriteCodes are those that Azurite has in place of Azure's.
var azuriteCodes = map[string]string{
	"AuthenticationFailed": "AuthorizationFailure", "InvalidHeaderValue": "InvalidOperation", "InvalidXmlDocument": "InvalidOperation", "Md5Mismatch": "InvalidOperation",
}

// want fails the test unless the answer has a status and, for an error, its code.
func (e *endpoint) want(a answer, status int, code string) answer {
	e.Helper()
	if other := azuriteCodes[code]; e.store == nil && other != "" {
		code = other
	}
	if a.status != status || a.Get("x-ms-error-code") != code || code != "" && status != 304 && a.body != "" && !strings.Contains(a.body, "<Code>"+code+"</Code>") {
		e.Errorf("got %s, want %d %s", a, status, code)
	}
	return a
}

const block = "x-ms-blob-type: BlockBlob"

func TestADeviceUploadsWithItsSignature(t *testing.T) {
	e := serve(t)
	sign := func(blob string) string {
		return e.key.Query(sas.Grant{Container: "uploads", Blob: blob, Permissions: "rw", Expires: time.Now().Add(time.Hour)})
	}
	for _, c := range []struct{ blob, path string }{
		{"dev1/x/y.jpg", "dev1/x/y.jpg"},     // Node
		{"dev1/x/y.jpg", "dev1%2Fx%2Fy.jpg"}, // C#
		{"dev1/a+b", "dev1/a+b"},
		{"dev1/a b+c.txt", "dev1/a+b%2Bc.txt"}, // Java
		{"dev%41/x", "dev%41/x"},               // nobody escaped it
		{"a/../b", "a/%2E%2E/b"},
	} {
		if strings.Contains(c.path, "%") && !strings.Contains(c.path, "%2F") && e.differs("it refuses the names "+c.path) {
			continue
		}
		e.want(e.do("PUT", "/uploads/"+c.path+sign(c.blob), "picture", block, "Content-Type: image/jpeg"), 201, "")
		a := e.want(e.signed("GET", "/uploads/"+url.PathEscape(c.blob), ""), 200, "")
		if a.body != "picture" || a.Get("Content-Type") != "image/jpeg" {
			t.Errorf("%s: %s of %s", c.path, a, a.Get("Content-Type"))
		}
	}
	e.want(e.do("PUT", "/uploads/dev2/x"+sign("dev1/x"), "x", block), 403, "AuthenticationFailed")
	e.want(e.do("DELETE", "/uploads/dev1/a+b"+sign("dev1/a+b"), ""), 403, "AuthorizationPermissionMismatch")
	e.want(e.do("GET", "/uploads"+sign("dev1/x")+"&restype=container&comp=list", ""), 403, "AuthenticationFailed")
	e.want(e.do("GET", "/uploads/dev1/x?sig=AAAA", ""), 403, "AuthenticationFailed")
}

func TestBlocksAreSentInAnyOrderAndListed(t *testing.T) {
	e := serve(t)
	url := "/uploads/dev1/video" + e.key.Query(sas.Grant{Container: "uploads", Blob: "dev1/video", Permissions: "rw", Expires: time.Now().Add(time.Hour)})
	id := func(n int) string { return base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "block-%d>>", n)) } // has a plus sign
	done := make(chan answer)
	for n := range 8 {
		go func() {
			done <- e.do("PUT", url+"&comp=block&blockid="+strings.ReplaceAll(id(n), "+", "%2B"), strings.Repeat(fmt.Sprint(n), 10))
		}()
	}
	for range 8 {
		e.want(<-done, 201, "")
	}
	a := e.want(e.do("GET", url+"&comp=blocklist&blocklisttype=all", ""), 200, "")
	if _, waiting, _ := strings.Cut(a.body, "<UncommittedBlocks>"); strings.Count(waiting, "<Size>10</Size></Block>") != 8 || !strings.Contains(waiting, "<Block><Name>"+id(0)+"</Name>") {
		t.Errorf("the list is %s", a.body)
	}
	list := "<?xml version=\"1.0\" encoding=\"utf-8\"?><BlockList><Latest>" + id(7) + "</Latest><Uncommitted>" + id(0) + "</Uncommitted></BlockList>"
	e.want(e.do("PUT", url+"&comp=blocklist", list, "x-ms-blob-content-type: video/mp4"), 201, "")
	a = e.want(e.do("GET", url, ""), 200, "")
	if a.body != "77777777770000000000" || a.Get("Content-Type") != "video/mp4" {
		t.Errorf("the blob is %q of %s", a.body, a.Get("Content-Type"))
	}
	a = e.want(e.do("GET", url+"&comp=blocklist", ""), 200, "")
	if strings.Count(a.body, "<Block>") != 2 {
		t.Errorf("the list is %s", a.body)
	}
	e.want(e.do("PUT", url+"&comp=blocklist", strings.ReplaceAll(list, id(7), id(5))), 400, "InvalidBlockList")
	e.want(e.do("PUT", url+"&comp=block&blockid=AAAA", "x"), 201, "")
	e.want(e.do("PUT", url+"&comp=block&blockid=AAAAAAAA", "x"), 400, "InvalidBlobOrBlock")
	e.want(e.do("PUT", url+"&comp=blocklist", "<BlockList><Newest/></BlockList>"), 400, "InvalidXmlDocument")
}

func TestAProcessorOwnsAPartitionByConditions(t *testing.T) {
	e := serve(t)
	const path = "/uploads/ns/hub/$default/ownership/0"
	first := e.want(e.signed("PUT", path, "", block, "If-None-Match: *", "x-ms-meta-ownerid: a"), 201, "")
	e.want(e.signed("PUT", path, "", block, "If-None-Match: *", "x-ms-meta-ownerid: b"), 409, "BlobAlreadyExists")
	taken := e.want(e.signed("PUT", path+"?comp=metadata", "", "If-Match: "+first.Get("ETag"), "x-ms-meta-ownerid: b"), 200, "")
	e.want(e.signed("PUT", path+"?comp=metadata", "", "If-Match: "+first.Get("ETag"), "x-ms-meta-ownerid: c"), 412, "ConditionNotMet")
	e.want(e.signed("PUT", "/uploads/none?comp=metadata", "", "x-ms-meta-ownerid: c"), 404, "BlobNotFound")
	a := e.want(e.signed("GET", "/uploads?restype=container&comp=list&prefix=ns/hub/%24default/ownership/&include=metadata", ""), 200, "")
	for _, want := range []string{"<Name>ns/hub/$default/ownership/0</Name>", "<Metadata><ownerid>b</ownerid></Metadata>", "<Etag>" + strings.Trim(taken.Get("ETag"), `"`) + "</Etag>"} {
		// Go's client writes the names of headers with capitals.
		if !strings.Contains(strings.ToLower(a.body), strings.ToLower(want)) {
			t.Errorf("%s is not in %s", want, a.body)
		}
	}
	e.want(e.signed("GET", path, "", "If-None-Match: "+taken.Get("ETag")), 304, "ConditionNotMet")
}

func TestRangesAreThoseOfAzure(t *testing.T) {
	e := serve(t)
	e.want(e.signed("PUT", "/uploads/a", "0123456789", block), 201, "")
	e.want(e.signed("PUT", "/uploads/empty", "", block), 201, "")
	for _, c := range []struct {
		path, text   string
		status       int
		body, answer string
	}{
		{"a", "bytes=2-4", 206, "234", "bytes 2-4/10"},
		{"a", "bytes=8-", 206, "89", "bytes 8-9/10"},
		{"a", "bytes=8-99", 206, "89", "bytes 8-9/10"},
		{"empty", "bytes=0-33554431", 416, "", "bytes */0"},
		{"empty", "", 200, "", ""},
		{"a", "bytes=x", 200, "0123456789", ""},
		{"a", "bytes=10-", 416, "", "bytes */10"},
	} {
		if c.path == "a" && c.status != 206 && e.differs("its answer to the range "+c.text) {
			continue
		}
		a := e.signed("GET", "/uploads/"+c.path, "", "x-ms-range: "+c.text, "Range: bytes=0-0")
		if c.text == "" {
			a = e.signed("GET", "/uploads/"+c.path, "")
		}
		if a.status != c.status || a.status < 300 && a.body != c.body || a.Get("Content-Range") != c.answer {
			t.Errorf("%s of %s: %s, %s", c.text, c.path, a, a.Get("Content-Range"))
		}
	}
}

func TestWhatCameIsCompared(t *testing.T) {
	e := serve(t)
	const body = "123456789"
	sum := md5.Sum([]byte(body)) //nolint:gosec // the protocol's
	right := base64.StdEncoding.EncodeToString(sum[:])
	a := e.want(e.signed("PUT", "/uploads/a", body, block, "Content-MD5: "+right), 201, "")
	if a.Get("Content-MD5") != right {
		t.Errorf("the answer has %s", a.Get("Content-MD5"))
	}
	e.want(e.signed("PUT", "/uploads/a", body+"0", block, "Content-MD5: "+right), 400, "Md5Mismatch")
	e.want(e.signed("PUT", "/uploads/a", body, block, "Content-MD5: AAAA"), 400, "InvalidHeaderValue")
	if e.differs("it has no CRC") {
		return
	}
	// The check value of CRC-64/NVME.
	crc := base64.StdEncoding.EncodeToString(binary.LittleEndian.AppendUint64(nil, 0xAE8B14860A799888))
	a = e.want(e.signed("PUT", "/uploads/a?comp=block&blockid=AAAA", body, "x-ms-content-crc64: "+crc), 201, "")
	if a.Get("x-ms-content-crc64") != crc {
		t.Errorf("the answer has %s", a.Get("x-ms-content-crc64"))
	}
	e.want(e.signed("PUT", "/uploads/a?comp=block&blockid=AAAB", body+"0", "x-ms-content-crc64: "+crc), 400, "Crc64Mismatch")
	if got := e.signed("GET", "/uploads/a", ""); got.body != body || e.store != nil && e.store.Used() != 5*4096 {
		t.Errorf("the blob is %s, or more is kept", got)
	}
	check := structured.NewCRC64()
	check.Write([]byte(body))
	if check.Sum64() != 0xAE8B14860A799888 {
		t.Error("the polynomial is another")
	}
}

func TestContainersAreMadeListedAndDeleted(t *testing.T) {
	e := serve(t)
	e.want(e.signed("PUT", "/checkpoints?restype=container", ""), 201, "")
	e.want(e.signed("PUT", "/UPPER?restype=container", ""), 400, "InvalidResourceName")
	e.want(e.signed("PUT", "/checkpoints/a", "x", block), 201, "")
	a := e.want(e.signed("GET", "/?comp=list", ""), 200, "")
	if !strings.Contains(a.body, "<Name>checkpoints</Name>") || !strings.Contains(a.body, "<Name>uploads</Name>") {
		t.Errorf("the list is %s", a.body)
	}
	e.want(e.signed("DELETE", "/checkpoints?restype=container", ""), 202, "")
	e.want(e.signed("GET", "/checkpoints/a", ""), 404, "ContainerNotFound")
	e.want(e.signed("HEAD", "/checkpoints?restype=container", ""), 404, "ContainerNotFound")
	if e.differs("its address has the account in the path already") {
		return
	}
	e.want(e.signed("PUT", "/gemello/uploads?restype=container", ""), 409, "ContainerAlreadyExists")
	e.want(e.signed("PUT", "/gemello/gemello?restype=container", ""), 400, "InvalidResourceName")
}

func TestWhatIsNotKnownIsRefusedByName(t *testing.T) {
	e := serve(t)
	if e.store == nil {
		t.Skip("Azurite knows some of this, and has no code for the rest")
	}
	e.want(e.signed("PUT", "/uploads/a?comp=snapshot", ""), 501, "NotImplemented")
	e.want(e.signed("PUT", "/uploads/a", "", block, "x-ms-tags: a=b"), 400, "UnsupportedHeader")
	e.want(e.signed("PUT", "/uploads/a", "", "x-ms-blob-type: PageBlob"), 400, "InvalidHeaderValue")
	r := e.request("PUT", "/uploads/a", "", block)
	r.Body, r.ContentLength = io.NopCloser(bytes.NewReader([]byte("x"))), -1
	e.key.Sign(r, time.Now())
	e.want(e.send(r), 411, "MissingContentLengthHeader")
}

// FuzzBlockList looks for a text that breaks the reader or gives more than is allowed.
func FuzzBlockList(f *testing.F) {
	f.Add([]byte("<BlockList><Latest>AAAA</Latest><Committed>AAAB</Committed></BlockList>"))
	f.Add([]byte("<?xml version=\"1.0\"?><BlockList/>"))
	f.Add([]byte("<BlockList><Latest><Latest>x</Latest></Latest>"))
	f.Fuzz(func(t *testing.T, b []byte) {
		list, err := readBlockList(bytes.NewReader(b))
		if err == nil && len(list) > len(b)/len("<Latest/>") {
			t.Fatalf("%d blocks from %d bytes", len(list), len(b))
		}
	})
}
