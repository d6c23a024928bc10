package pki

import (
	"context"
	"crypto/x509"
	"log/slog"
	"time"
)

// tellBefore is how long before its end a certificate is told of.
const tellBefore = 60 * 24 * time.Hour

// Concern is what somebody has to know of a certificate before clients do.
type Concern struct {
	Name   string // of the certificate: its purpose and file
	Cause  string
	Impact string
	Next   string // what to do
	// Due says that it can't wait: what is in use has ended, was refused, or is in the
	// last third of its life.
	Due bool
}

// Ending returns the concern of a certificate that ends soon, has ended or is not yet
// valid; nil when there is none.
func Ending(name, impact, next string, c *x509.Certificate, now time.Time) *Concern {
	out := &Concern{Name: name, Impact: impact, Next: next, Due: true}
	until := c.NotAfter.UTC().Format(time.RFC3339)
	left := c.NotAfter.Sub(now)
	switch {
	case now.Before(c.NotBefore):
		out.Cause = "not valid until " + c.NotBefore.UTC().Format(time.RFC3339) + ", which is in the future according to this machine's clock"
	case left < 0:
		out.Cause = "expired on " + until
	case left < tellBefore:
		out.Cause = "expires on " + until
		// One that lives for 90 days is renewed in time by whoever made it.
		out.Due = left < c.NotAfter.Sub(c.NotBefore)/3
	default:
		return nil
	}
	return out
}

// Teller logs concerns when they come up, and again each day.
type Teller struct {
	Logger *slog.Logger
	told   map[Concern]time.Time
}

// Tell logs what is new.
func (t *Teller) Tell(concerns []Concern, now time.Time) {
	still := make(map[Concern]time.Time, len(concerns))
	for _, c := range concerns {
		at, known := t.told[c]
		if !known || now.Sub(at) >= 24*time.Hour {
			at = now
			level := slog.LevelInfo
			if c.Due {
				level = slog.LevelWarn
			}
			t.Logger.Log(context.Background(), level, "a certificate needs attention", "certificate", c.Name, "cause", c.Cause, "impact", c.Impact, "next", c.Next)
		}
		still[c] = at
	}
	t.told = still
}
