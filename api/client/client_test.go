package client

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
)

func newClient(t *testing.T, opts Options, handler http.HandlerFunc) (*Client, *httptest.Server) {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	opts.URL = server.URL + "/"
	c, err := New(opts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c, server
}

func TestCallSendsAndDecodesJSON(t *testing.T) {
	var echoed string
	c, _ := newClient(t, Options{
		Token:      "secret",
		OnRequest:  func(h http.Header) { h.Set("X-Ask", "7") },
		OnResponse: func(h http.Header) { echoed = h.Get("X-Echo") },
	}, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.Header().Set("X-Echo", r.Header.Get("X-Ask"))
		fmt.Fprintf(w, "%q", fmt.Sprintln(r.Method, r.URL, r.Header.Get("Authorization"), r.Header.Get("If-Match"), string(body)))
	})
	var got string
	if err := c.Call(t.Context(), "PUT", "/devices/d1", url.Values{"a": {"b"}}, http.Header{"If-Match": {"*"}}, []int{1}, &got); err != nil {
		t.Fatal(err)
	}
	if want := "PUT /api/v1/devices/d1?a=b Bearer secret * [1]\n"; got != want || echoed != "7" {
		t.Errorf("the server saw %q and echoed %q, want %q and 7", got, echoed, want)
	}
}

func TestRejectedRequestsReturnOneLineErrors(t *testing.T) {
	for _, tc := range []struct {
		status     int
		body, want string
	}{
		{404, `{"error":{"code":"DeviceNotFound","message":"no\ndevice"}}`, "no device (DeviceNotFound)"},
		{401, `{"error":{"code":"Unauthorized","message":"wrong token"}}`, "wrong token; check the file (Unauthorized)"},
		{502, `<html>`, "Bad Gateway (HTTP 502)"},
	} {
		c, _ := newClient(t, Options{TokenHint: "check the file"}, func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(tc.status)
			io.WriteString(w, tc.body)
		})
		err := c.Call(t.Context(), "GET", "/x", nil, nil, nil, nil)
		var e *Error
		if !errors.As(err, &e) || e.Status != tc.status || string(e.Body) != tc.body || e.Error() != tc.want {
			t.Errorf("status %d: got %v, want %q", tc.status, err, tc.want)
		}
	}
}

func TestProbeSendsNoTokenAndAcceptsAnyStatus(t *testing.T) {
	c, server := newClient(t, Options{Token: "secret", PID: 4711}, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/healthz" && r.Header.Get("Authorization") == "" {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	resp, err := c.Probe(t.Context(), "/healthz")
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	if resp.StatusCode != http.StatusServiceUnavailable {
		t.Errorf("status %d, want 503", resp.StatusCode)
	}
	server.Close()
	if err := c.Call(t.Context(), "GET", "/x", nil, nil, nil, nil); err == nil || !strings.Contains(err.Error(), "process 4711") {
		t.Errorf("a stopped node: got %v, want an error that names the process", err)
	}
}

func TestNewRejectsInvalidURLs(t *testing.T) {
	for _, text := range []string{"", "localhost:7080", "ftp://localhost", "http://"} {
		if _, err := New(Options{URL: text}); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}
