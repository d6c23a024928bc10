package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/gemello/gemello/windows/timezone"
)

func TestAReleaseNeedsTheNewestZones(t *testing.T) {
	for _, c := range []struct {
		status       int
		answer, want string
	}{
		{http.StatusOK, timezone.Version() + "\n", ""},
		{http.StatusOK, "2999a\n", "IANA's newest is 2999a"},
		{http.StatusOK, "<html>", "not a version"},
		{http.StatusServiceUnavailable, timezone.Version(), "503"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(c.status)
			io.WriteString(w, c.answer)
		}))
		err := run([]string{"-check-zones", server.URL})
		server.Close()

		switch {
		case c.want == "" && err != nil:
			t.Errorf("the answer %q is refused: %v", c.answer, err)
		case c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)):
			t.Errorf("the answer %d %q gives %v, want %q", c.status, c.answer, err, c.want)
		}
	}
}
