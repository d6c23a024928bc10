package pki

import (
	"crypto/x509"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// TestAClientKeepsItsCAFile: whatever the clock says, at a start or later, the hub has a
// certificate that is valid by it and that a client with the first ca.pem accepts.
func TestAClientKeepsItsCAFile(t *testing.T) {
	const day = 24 * time.Hour
	for _, tc := range []struct {
		name    string
		set     time.Duration
		widened bool
	}{
		{"an hour ahead at the first start", -time.Hour, false},
		{"two weeks ahead at the first start", -14 * day, false},
		{"three years ahead at the first start", -3 * 365 * day, true},
		{"years later", 5 * 365 * day, false},
		{"before its end", caLifetime - 200*day, true},
		{"after its end", caLifetime + 100*day, true},
	} {
		for _, restart := range []bool{false, true} {
			t.Run(tc.name+map[bool]string{true: ", restarted"}[restart], func(t *testing.T) {
				c := newClock()
				o := Options{Dir: t.TempDir(), Names: []string{"localhost"}, Now: c.now}
				id := mustOpen(t, o)
				given, err := id.Pool()
				if err != nil {
					t.Fatal(err)
				}
				first := id.cas[0].cert
				c.t = c.t.Add(tc.set)
				if restart {
					id = mustOpen(t, o)
				} else if _, err := id.Refresh(); err != nil {
					t.Fatal(err)
				}
				if err := verify(t, id, leafOf(id), "localhost", c.t); err != nil {
					t.Fatalf("a client with the file of now: %v", err)
				}
				// Some clients don't ask for the dates of what they trust; those that do
				// accept the file as long as it says.
				at := c.t
				if at.Before(first.NotBefore) || at.After(first.NotAfter) {
					at = first.NotAfter.Add(-time.Hour)
				}
				between := x509.NewCertPool()
				between.AddCert(id.cas[0].cert)
				leaf, _, err := id.cas[0].issue(o.Names, at)
				if err != nil {
					t.Fatal(err)
				}
				if _, err := leaf.Verify(x509.VerifyOptions{Roots: given, Intermediates: between, DNSName: "localhost", CurrentTime: at}); err != nil {
					t.Errorf("a client with the first file: %v", err)
				}
				ca := id.cas[0].cert
				if widened := !ca.Equal(first); widened != tc.widened {
					t.Errorf("CA made anew: %t, want %t", widened, tc.widened)
				}
				if ca.NotBefore.After(first.NotBefore) || ca.NotAfter.Before(first.NotAfter) || !ca.MaxPathLenZero || len(ca.PermittedDNSDomains) != len(first.PermittedDNSDomains) {
					t.Errorf("the CA became narrower or wider than its dates: %v to %v", ca.NotBefore, ca.NotAfter)
				}
				if changed, err := id.Refresh(); changed || err != nil {
					t.Errorf("it is renewed again and again: %t %v", changed, err)
				}
			})
		}
	}
}

func TestTheEarlierFileOfACAIsToldOfUntilItIsDeleted(t *testing.T) {
	c := newClock()
	dir := t.TempDir()
	id := mustOpen(t, Options{Dir: dir, Names: []string{"localhost"}, Now: c.now})
	c.t = c.t.Add(caLifetime - 300*24*time.Hour)
	if changed, err := id.Refresh(); !changed || err != nil {
		t.Fatal(changed, err)
	}
	if got := id.Concerns(); len(got) != 0 {
		t.Errorf("300 days before the end of the earlier file: %+v", got)
	}
	c.t = c.t.Add(250 * 24 * time.Hour)
	if _, err := id.Refresh(); err != nil {
		t.Fatal(err)
	}
	earlier, err := filepath.Glob(filepath.Join(dir, "ca-*.pem"))
	if err != nil || len(earlier) != 1 {
		t.Fatalf("earlier files: %v %v", earlier, err)
	}
	if got := id.Concerns(); len(got) != 1 || got[0].Name != "previous CA certificate "+earlier[0] || !got[0].Due {
		t.Errorf("50 days before its end: %+v", got)
	}
	if err := os.Remove(earlier[0]); err != nil {
		t.Fatal(err)
	}
	if _, err := id.Refresh(); err != nil {
		t.Fatal(err)
	}
	if got := id.Concerns(); len(got) != 0 {
		t.Errorf("after it was deleted: %+v", got)
	}
}

func TestARenewalWritesADeletedCAFileAgain(t *testing.T) {
	c := newClock()
	id := mustOpen(t, Options{Dir: t.TempDir(), Names: []string{"localhost"}, Now: c.now})
	if err := os.Remove(id.CAFile()); err != nil {
		t.Fatal(err)
	}
	c.t = c.t.Add(caLifetime)
	if _, err := id.Refresh(); err != nil {
		t.Fatal(err)
	}
	if err := verify(t, id, leafOf(id), "localhost", c.t); err != nil {
		t.Errorf("a client with the new file: %v", err)
	}
}
