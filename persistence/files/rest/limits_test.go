package rest

import (
	"context"
	"encoding/xml"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/gemello/gemello/persistence/files/sas"
	"github.com/gemello/gemello/persistence/files/store"
)

// direct is a handler with the container "uploads", called without a server.
type direct struct {
	*Handler
	t   *testing.T
	key sas.Key
}

func newDirect(t *testing.T, o store.Options) direct {
	t.Helper()
	o.Dir = t.TempDir()
	s, err := store.Open(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	key, err := sas.NewKey("gemello", make([]byte, 32))
	if err := errors.Join(err, s.Create("uploads")); err != nil {
		t.Fatal(err)
	}
	return direct{New(Options{Store: s, Key: func() (sas.Key, error) { return key, nil }}), t, key}
}

// want sends a signed request, checks its status and error code, and returns the answer's body.
func (d direct) want(status int, code, method, target string, body io.Reader, headers ...string) string {
	d.t.Helper()
	r := httptest.NewRequest(method, target, body)
	if r.ContentLength < 0 {
		r.ContentLength = 10
	}
	r.Header.Set("x-ms-blob-type", "BlockBlob")
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	d.key.Sign(r, time.Now())
	w := httptest.NewRecorder()
	if d.ServeHTTP(w, r); w.Code != status || w.Header().Get("x-ms-error-code") != code {
		d.t.Errorf("%s %s %.60q: %d %s, want %d %s", method, target, headers, w.Code, w.Body, status, code)
	}
	return w.Body.String()
}

func TestBadMetadataNamesAndLongHeadersAreRefused(t *testing.T) {
	d := newDirect(t, store.Options{})
	d.want(201, "", "PUT", "/uploads/f", nil, "x-ms-meta-_Site1", "a", "Content-Type", strings.Repeat("x", maxHeader))
	for _, target := range []string{"/uploads/f", "/uploads/f?comp=blocklist", "/uploads/f?comp=metadata"} {
		for _, name := range []string{"1st", "r&d", "a-b"} {
			d.want(400, "InvalidMetadata", "PUT", target, nil, "x-ms-meta-"+name, "v")
		}
	}
	for _, name := range []string{"content-type", "content-encoding", "content-language", "content-disposition", "cache-control"} {
		d.want(400, "InvalidHeaderValue", "PUT", "/uploads/f?comp=properties", nil, "x-ms-blob-"+name, strings.Repeat("x", maxHeader+1))
	}
}

func TestStoredMetadataNamesDoNotBreakAList(t *testing.T) {
	d := newDirect(t, store.Options{})
	d.want(201, "", "PUT", "/uploads/f", nil)
	_, err := d.store.Change(t.Context(), store.Ref{Container: "uploads", Blob: "f"}, func(p *store.Properties) error {
		p.Metadata = map[string]string{"1st": "a", "r&d": "b", "a-b": "c"}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	body := d.want(200, "", "GET", "/uploads?restype=container&comp=list&include=metadata", nil)
	if err := xml.Unmarshal([]byte(body), new(struct{})); err != nil || !strings.Contains(body, "<Metadata><a-b>c</a-b></Metadata>") {
		t.Errorf("%s: %v", body, err)
	}
}

func TestAHostileBlockListIsRefusedAtItsBeginning(t *testing.T) {
	for start, repeated := range map[string]string{
		"<BlockList><Latest>": "<a>", "<BlockList><Latest ": `a="" `, "<BlockList ": `xmlns:a="b" `,
		"<BlockList><Latest>A": "A<!---->", "<BlockList/>": "<BlockList/>",
	} {
		r := strings.NewReader(start + strings.Repeat(repeated, 100_000))
		_, err := readBlockList(r)
		if read := r.Size() - int64(r.Len()); err == nil || classify(err).code != "InvalidXmlDocument" || read > 4*maxListEntry {
			t.Errorf("%s%s…: %v after %d bytes", start, repeated, err, read)
		}
	}
	list, err := readBlockList(strings.NewReader("<BlockList>" + strings.Repeat("\n  <Latest> AAAA </Latest>", 1000) + "</BlockList>"))
	if err != nil || len(list) != 1000 || list[999].ID != "AAAA" {
		t.Errorf("an ordinary list: %d entries, %v", len(list), err)
	}
}

func TestABodyThatDoesNotArriveIsTheClientsError(t *testing.T) {
	d := newDirect(t, store.Options{})
	for _, target := range []string{"/uploads/f", "/uploads/f?comp=block&blockid=AAAA", "/uploads/f?comp=blocklist"} {
		d.want(408, "OperationTimedOut", "PUT", target, iotest.ErrReader(os.ErrDeadlineExceeded))
		d.want(400, "IncompleteBody", "PUT", target, iotest.ErrReader(errors.New("connection reset")))
	}
	if d.store.Used() != 0 {
		t.Errorf("%d bytes are counted", d.store.Used())
	}
}

func TestAFullDiskDoesNotShowThePath(t *testing.T) {
	d := newDirect(t, store.Options{KeepFree: 100, Free: func() (int64, bool) { return 1, true }})
	if body := d.want(503, "ServerBusy", "PUT", "/uploads/f", strings.NewReader("x")); strings.Contains(body, t.Name()) {
		t.Errorf("the answer has the directory: %s", body)
	}
}

func TestAParameterCannotHideInAnotherOfASignedRequest(t *testing.T) {
	d := newDirect(t, store.Options{})
	// This has the signed text of blockid=AAAA&comp=block, but would replace the whole blob.
	d.want(403, "AuthenticationFailed", "PUT", "/uploads/f?blockid=AAAA%0Acomp:block", nil)
}

func TestOneDeviceWaitsOnlyForItsOwnBlockLists(t *testing.T) {
	d := newDirect(t, store.Options{})
	get := func(ctx context.Context, blob string) int {
		query := d.key.Query(sas.Grant{Container: "uploads", Blob: blob, Permissions: "r", Expires: time.Now().Add(time.Hour)})
		w := httptest.NewRecorder()
		d.ServeHTTP(w, httptest.NewRequestWithContext(ctx, "GET", "/uploads/"+blob+query+"&comp=blocklist", nil))
		return w.Code
	}
	var running []func()
	for range folderTurns {
		done, err := d.folders.Take(t.Context(), "d1")
		if err != nil {
			t.Fatal(err)
		}
		running = append(running, done)
	}
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	if own, other := get(gone, "d1/f"), get(t.Context(), "d2/f"); own != 503 || other != 404 {
		t.Errorf("the busy device got %d, another %d", own, other)
	}
	for _, done := range running {
		done()
	}
	if status := get(t.Context(), "d1/f"); status != 404 || d.folders.Len() != 0 {
		t.Errorf("afterwards: %d, with %d queues left", status, d.folders.Len())
	}
}

func TestOneClientCannotTakeAllTurnsForLargeBlockLists(t *testing.T) {
	d := newDirect(t, store.Options{})
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	// send makes one more request while the earlier ones are running, until one is refused.
	var send func(address string, whenRefused func()) int
	send = func(address string, whenRefused func()) (running int) {
		r := (&http.Request{RemoteAddr: address, ContentLength: largeList + 1}).WithContext(gone)
		err := inTurn(func(*exchange) error {
			running = 1 + send(address, whenRefused)
			return nil
		})(&exchange{Handler: d.Handler, r: r})
		if err != nil {
			if f := classify(err); f.status != 503 || !strings.Contains(f.text, "block-lists") {
				t.Errorf("the refusal is %+v", f)
			}
			whenRefused()
		}
		return running
	}
	other := 0
	if greedy := send("127.0.0.1:1", func() { other = send("127.0.0.2:1", func() {}) }); greedy != 3 || other != 1 {
		t.Errorf("the first client got %d turns and the second %d", greedy, other)
	}
}
