package pki

import (
	"bytes"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"
)

func TestAUsersCertificateIsToldOfBeforeItsEnd(t *testing.T) {
	const day = 24 * time.Hour
	c := newClock()
	cert, key, ca := usersFiles(t, c, t.TempDir(), "hub.example.com")
	var log bytes.Buffer
	id := mustOpen(t, Options{Names: []string{"hub.example.com"}, Cert: cert, Key: key, CA: ca, Now: c.now, Logger: slog.New(slog.NewTextHandler(&log, nil))})
	end := id.NotAfter()
	for _, tt := range []struct {
		before time.Duration
		cause  string // empty: nothing is told
		due    bool
	}{
		{61 * day, "", false}, {59 * day, "expires on", true}, {-day, "expired on", true}, {500 * day, "not valid until", true}, {100 * day, "", false},
	} {
		c.t = end.Add(-tt.before)
		for range 3 {
			if _, err := id.Refresh(); err != nil {
				t.Fatal(err)
			}
		}
		got := id.Concerns()
		if tt.cause == "" {
			if len(got) > 0 {
				t.Errorf("%v before the end: %+v", tt.before, got)
			}
			continue
		}
		if len(got) != 1 || !strings.HasPrefix(got[0].Cause, tt.cause) || got[0].Due != tt.due || got[0].Next == "" {
			t.Errorf("%v before the end: %+v, want one that %s", tt.before, got, tt.cause)
		}
		if n := strings.Count(log.String(), tt.cause); n != 1 {
			t.Errorf("%v before the end it is in the log %d times", tt.before, n)
		}
	}
}

func TestARefusedCertificateIsToldOfUntilAGoodOneIsThere(t *testing.T) {
	c := newClock()
	cert, key, _ := usersFiles(t, c, t.TempDir(), "hub.example.com")
	id := mustOpen(t, Options{Names: []string{"hub.example.com"}, Cert: cert, Key: key, Now: c.now})
	good, err := os.ReadFile(cert)
	if err != nil {
		t.Fatal(err)
	}
	write := func(b []byte, at time.Duration) {
		t.Helper()
		if err := os.WriteFile(cert, b, 0o600); err != nil {
			t.Fatal(err)
		}
		touch(t, cert, time.Now().Add(at))
	}
	told := func(when string, want bool) {
		t.Helper()
		for range 2 { // also when the same files are looked at again
			_, _ = id.Refresh() // Concerns has the error
			if got := id.Concerns(); (len(got) == 1 && got[0].Due && strings.Contains(got[0].Cause, cert)) != want {
				t.Errorf("%s: %+v", when, got)
			}
		}
	}
	told("good", false)
	write(good[:len(good)/3], time.Minute)
	told("cut short", true)
	if err := os.Remove(cert); err != nil {
		t.Fatal(err)
	}
	told("missing", true)
	write(good, 2*time.Minute)
	told("good again", false)
}
