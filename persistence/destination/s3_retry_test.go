package destination

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// flakyBucket returns a bucket whose every object has the same content. fail answers the first requests of a method.
func flakyBucket(t *testing.T, patience time.Duration, method string, failures int32, fail http.HandlerFunc) *Bucket {
	var failed atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		switch {
		case r.Method == method && failed.Add(1) <= failures:
			fail(w, r)
		case r.Method == http.MethodPut && string(body) != "content":
			t.Errorf("the upload is %q", body)
		case r.Method != http.MethodPut:
			http.ServeContent(w, r, "", time.Unix(1e9, 0), strings.NewReader("content"))
		}
	}))
	t.Cleanup(server.Close)
	return newBucket(t, BucketOptions{Endpoint: server.URL, Region: "eu", Patience: patience})
}

func answer(status int, code string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		fmt.Fprintf(w, "<Error><Code>%s</Code><Message>No.</Message></Error>", code)
	}
}

func breakOff(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Last-Modified", time.Unix(1e9, 0).UTC().Format(http.TimeFormat))
	w.Header().Set("Content-Length", "7")
	fmt.Fprint(w, "con")
}

func TestOnlyAPatientBucketRepeatsWhatMayPass(t *testing.T) {
	for name, c := range map[string]struct {
		patience time.Duration
		method   string
		failures int32
		fail     http.HandlerFunc
		want     error
	}{
		"broken answer":    {patience: time.Minute, method: http.MethodGet, failures: 1, fail: breakOff},
		"busy for a read":  {patience: time.Minute, method: http.MethodHead, failures: 2, fail: answer(503, "SlowDown")},
		"busy for a write": {patience: time.Minute, method: http.MethodPut, failures: 2, fail: answer(503, "SlowDown")},
		"no patience":      {method: http.MethodGet, failures: 1, fail: breakOff, want: io.ErrUnexpectedEOF},
		"end of patience":  {patience: time.Millisecond, method: http.MethodGet, failures: 100, fail: breakOff, want: io.ErrUnexpectedEOF},
		"archived":         {patience: time.Minute, method: http.MethodGet, failures: 1, fail: answer(403, "InvalidObjectState"), want: ErrArchived},
		"locked":           {patience: time.Minute, method: http.MethodPut, failures: 1, fail: answer(409, "ObjectLockedByBucketPolicy"), want: ErrLocked},
		"denied":           {patience: time.Minute, method: http.MethodPut, failures: 1, fail: answer(403, "AccessDenied"), want: ErrRefused},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got, err := writeAndRead(t, flakyBucket(t, c.patience, c.method, c.failures, c.fail))
			if !errors.Is(err, c.want) || (err == nil && got != "content") {
				t.Errorf("got %q: %v", got, err)
			}
		})
	}
}

func writeAndRead(t *testing.T, b *Bucket) (string, error) {
	err := b.Put(t.Context(), "a", "", func(w io.Writer) error {
		_, err := io.WriteString(w, "content")
		return err
	})
	if err != nil {
		return "", err
	}

	f, err := b.Open(t.Context(), "a")
	if err != nil {
		return "", err
	}
	defer f.Close()

	content, err := io.ReadAll(io.NewSectionReader(f, 0, f.Size()))
	return string(content), err
}
