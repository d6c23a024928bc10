package export

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/windows/doubts"
)

type exporterFunc func(context.Context, Request, io.Writer) (int64, error)

func (f exporterFunc) Export(ctx context.Context, r Request, w io.Writer) (int64, error) {
	return f(ctx, r, w)
}

// serve returns a function that sends a request to the route. Exports end when stop ends. A request
// with the parameter impatient does not wait for other exports.
func serve(t *testing.T, stop context.Context, export exporterFunc) func(query, accept string) *http.Response {
	route := Routes(Options{
		Exporter: export, Logger: slog.New(slog.DiscardHandler), Now: time.Now,
		Doubts:     func(context.Context, users.User, string) (doubts.Table, error) { return doubts.Table{}, nil },
		HeldBack:   func(users.User, string) []warning.Coded { return nil },
		TakeFilter: func(context.Context, string) (*share.Lease, error) { return nil, nil },
		Endless:    func(*rest.Call) (context.Context, context.CancelFunc) { return context.WithCancel(stop) },
	})[0]
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		if r.URL.Query().Has("impatient") {
			cancel()
		}
		if err := route.Handle(ctx, &rest.Call{W: w, R: r, Path: []string{"api", "v1", "topics", "t", "export"}}); err != nil {
			http.Error(w, err.Error(), rest.Classify(err).Status)
		}
	}))
	t.Cleanup(server.Close)
	return func(query, accept string) *http.Response {
		request, _ := http.NewRequest("GET", server.URL+"?"+query, nil)
		request.Header.Set("Accept", accept)
		resp, err := server.Client().Do(request)
		if err != nil {
			t.Fatal(err)
		}
		return resp
	}
}

func TestAFailedExportNeverLooksComplete(t *testing.T) {
	content := strings.Repeat("row\n", 50_000)
	get := serve(t, t.Context(), func(_ context.Context, r Request, w io.Writer) (int64, error) {
		err := r.Progress(0.5)
		if err == nil {
			_, err = io.WriteString(w, content)
		}
		if r.Where == "fail" {
			err = fmt.Errorf("%w: the topic was deleted", device.ErrNoObject)
		}
		return 7, err
	})
	for _, where := range []string{"", "fail"} {
		plain := get("format=csv&where="+where, "*/*")
		body, err := io.ReadAll(plain.Body)
		plain.Body.Close()
		if (err != nil) != (where == "fail") || err == nil && string(body) != content || plain.Header.Get("Content-Disposition") != `attachment; filename="t.csv"` {
			t.Errorf("plain %q: %d bytes, %v, %v", where, len(body), err, plain.Header)
		}

		framed := get("format=csv&where="+where, FramesType)
		body, _ = io.ReadAll(framed.Body)
		framed.Body.Close()
		var file bytes.Buffer
		var done float64
		status, err := ReadFrames(bytes.NewReader(body), &file, func(d float64) { done = d })
		switch {
		case where == "fail" && (err == nil || !strings.Contains(err.Error(), "the topic was deleted")):
			t.Errorf("a failed export: %v", err)
		case where == "" && (err != nil || status.Rows != 7 || done != 0.5 || file.String() != content):
			t.Errorf("%d rows, %d bytes, progress %v, %v", status.Rows, file.Len(), done, err)
		}
		for cut := 1; cut < 80; cut++ {
			if _, err := ReadFrames(bytes.NewReader(body[:len(body)-cut]), io.Discard, func(float64) {}); err == nil {
				t.Fatalf("a download without its last %d bytes counts as complete", cut)
			}
		}
	}
}

func TestBadParametersAreRefused(t *testing.T) {
	get := serve(t, t.Context(), func(context.Context, Request, io.Writer) (int64, error) { return 0, errors.New("called") })
	for _, query := range []string{"", "format=xml", "format=csv&from=today", "format=csv&from=2030-01-02T00:00:00Z&to=2030-01-01T00:00:00Z"} {
		resp := get(query, "")
		if resp.Body.Close(); resp.StatusCode != http.StatusBadRequest {
			t.Errorf("%q: status %d", query, resp.StatusCode)
		}
	}
}

func TestExportsAreBoundedAndEndDespiteStalledClients(t *testing.T) {
	stop, cancel := context.WithCancel(t.Context())
	defer cancel()
	var running sync.WaitGroup
	running.Add(maxExports)
	get := serve(t, stop, func(_ context.Context, _ Request, w io.Writer) (_ int64, err error) {
		defer running.Done()
		for chunk := make([]byte, 64<<10); err == nil; {
			_, err = w.Write(chunk)
		}
		return 0, err
	})
	for range maxExports {
		stalled := get("format=jsonl", "")
		defer stalled.Body.Close()
	}
	resp := get("format=jsonl&impatient", "")
	if resp.Body.Close(); resp.StatusCode != http.StatusTooManyRequests {
		t.Errorf("one export too many: status %d", resp.StatusCode)
	}
	cancel()
	running.Wait()
}

func FuzzReadFrames(f *testing.F) {
	f.Add([]byte("d\x00\x00\x00\x02a\ns\x00\x00\x00\x11{\"complete\":true}"))
	f.Add([]byte("s\xff\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, response []byte) {
		var file bytes.Buffer
		if _, _ = ReadFrames(bytes.NewReader(response), &file, func(float64) {}); file.Len() > len(response) {
			t.Errorf("%d bytes from a response of %d", file.Len(), len(response))
		}
	})
}
