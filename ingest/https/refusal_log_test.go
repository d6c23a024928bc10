package https

import (
	"bytes"
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

// A small device doesn't read why it was refused: its owner looks into the hub's log.
func TestARefusedRequestIsInTheLog(t *testing.T) {
	var log bytes.Buffer
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	hub := &fakeHub{}
	s := New(Options{Hub: hub, Logger: slog.New(slog.NewTextHandler(&log, nil)), Clock: func() time.Time { return now }})
	ask := func(method, target, token string) string {
		log.Reset()
		r := httptest.NewRequest(method, target, strings.NewReader("x"))
		r.Header.Set("Authorization", token)
		s.ServeHTTP(httptest.NewRecorder(), r)
		return log.String()
	}
	const events = "/devices/d7/messages/events?"
	for _, c := range []struct{ method, target, token, want string }{
		{"POST", events + "api-version=2014-01-01", "good", "2014-01-01"},
		{"POST", "/devices/d7/messages/event?" + version, "good", "/devices/d7/messages/event"},
		{"PATCH", events + version, "good", "PATCH"},
		{"POST", events + version, "bad", "device=d7"},
	} {
		if line := ask(c.method, c.target, c.token); !strings.Contains(line, "device request rejected") || !strings.Contains(line, c.want) {
			t.Errorf("%s %s: no %s in %q", c.method, c.target, c.want, line)
		}
	}
	for _, err := range []error{nil, device.ErrLockLost, device.ErrBusy, &ingest.Throttled{What: "x", Wait: time.Second}} {
		hub.err = err
		if line := ask("POST", events+version, "good"); line != "" {
			t.Errorf("%v: %q", err, line)
		}
	}

	told := 4
	for ask("POST", events+version, "bad") != "" {
		told++
	}
	if told != maxLoggedRefusals {
		t.Errorf("%d lines in a minute", told)
	}
	now = now.Add(time.Minute)
	if line := ask("POST", events+version, "bad"); !strings.Contains(line, "untold=1") {
		t.Errorf("a minute later: %q", line)
	}
}
