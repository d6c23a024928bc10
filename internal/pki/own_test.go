package pki

import (
	"bytes"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// certificatesOf reads all certificates of a PEM file.
func certificatesOf(t *testing.T, file string) (certs []*x509.Certificate) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for {
		var block *pem.Block
		if block, text = pem.Decode(text); block == nil {
			return certs
		}
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			t.Fatal(err)
		}
		certs = append(certs, c)
	}
}

// TestADirectoryWithOneCAGetsTheOtherBesideIt: what devices were given goes on to hold.
func TestADirectoryWithOneCAGetsTheOtherBesideIt(t *testing.T) {
	c := newClock()
	o := Options{Dir: t.TempDir(), Names: []string{"hub.example.com", "localhost"}, Now: c.now}
	ca := mustOpen(t, o).cas[0].cert
	// As it was left by a hub that knew of ECDSA alone.
	file := filepath.Join(o.Dir, caFile)
	if err := os.WriteFile(file, EncodeCertificates(ca), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, f := range []string{kinds[1].caKeyFile, kinds[1].serverFile, kinds[1].serverKeyFile} {
		if err := os.Remove(filepath.Join(o.Dir, f)); err != nil {
			t.Fatal(err)
		}
	}

	o.Names = o.Names[1:]
	id := mustOpen(t, o)
	certs := certificatesOf(t, file)
	if len(certs) != 2 || !certs[0].Equal(ca) || certs[1].PublicKeyAlgorithm != x509.RSA {
		t.Fatalf("%d certificates in %s, want the ECDSA one as it was, then one with an RSA key", len(certs), caFile)
	}
	if earlier, err := filepath.Glob(filepath.Join(o.Dir, "ca-*.pem")); err != nil || len(earlier) > 0 {
		t.Errorf("an earlier file to tell of, though it goes on to hold: %v %v", earlier, err)
	}
	shown := id.current[1].Load().Leaf
	if _, ok := shown.PublicKey.(*rsa.PublicKey); !ok {
		t.Errorf("a key of type %T", shown.PublicKey)
	}
	if err := verify(t, id, shown, "localhost", c.t); err != nil {
		t.Error(err)
	}

	// A name that comes back is one that both may sign for.
	o.Names = []string{"hub.example.com", "localhost"}
	id = mustOpen(t, o)
	for i, now := range certificatesOf(t, file) {
		if !now.Equal(certs[i]) {
			t.Errorf("CA %d was replaced", i)
		}
		if err := verify(t, id, id.current[i].Load().Leaf, "hub.example.com", c.t); err != nil {
			t.Error(err)
		}
	}
}

func TestBothLeavesAreRenewed(t *testing.T) {
	c := newClock()
	id := mustOpen(t, Options{Dir: t.TempDir(), Names: []string{"localhost"}, Now: c.now})
	for _, after := range []time.Duration{300 * 24 * time.Hour, caLifetime} {
		c.t = c.t.Add(after)
		if changed, err := id.Refresh(); !changed || err != nil {
			t.Fatal(changed, err)
		}
		for i := range id.current {
			if err := verify(t, id, id.current[i].Load().Leaf, "localhost", c.t); err != nil {
				t.Errorf("%s after %v: %v", kinds[i].name, after, err)
			}
		}
	}
}

// TestALostKeyOfTheSecondCAIsNamed: another CA in its place would lock out the devices
// that trust it, so that somebody has to want it.
func TestALostKeyOfTheSecondCAIsNamed(t *testing.T) {
	o := Options{Dir: t.TempDir(), Names: []string{"localhost"}}
	first := mustOpen(t, o).cas[0].cert
	if err := os.Remove(filepath.Join(o.Dir, kinds[1].caKeyFile)); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(o); err == nil || !strings.Contains(err.Error(), kinds[1].caKeyFile) || !strings.Contains(err.Error(), "remove the certificate with an RSA key from ca.pem") {
		t.Fatalf("error %v", err)
	}
	if err := os.WriteFile(filepath.Join(o.Dir, caFile), EncodeCertificates(first), 0o644); err != nil {
		t.Fatal(err)
	}
	if id := mustOpen(t, o); !id.cas[0].cert.Equal(first) {
		t.Error("what the error says to do replaced the first CA, too")
	}
}

// TestADirectoryThatCannotBeWrittenKeepsItsCA: a node that has started from it still does.
func TestADirectoryThatCannotBeWrittenKeepsItsCA(t *testing.T) {
	o := Options{Dir: t.TempDir(), Names: []string{"localhost"}}
	first := mustOpen(t, o).cas[0].cert
	if err := os.WriteFile(filepath.Join(o.Dir, caFile), EncodeCertificates(first), 0o644); err != nil {
		t.Fatal(err)
	}
	// No file replaces a directory, whoever runs the test.
	key := filepath.Join(o.Dir, kinds[1].caKeyFile)
	if err := errors.Join(os.Remove(key), os.Mkdir(key, 0o700)); err != nil {
		t.Fatal(err)
	}
	var log bytes.Buffer
	o.Logger = slog.New(slog.NewTextHandler(&log, nil))
	if id := mustOpen(t, o); len(id.cas) != 1 || !id.cas[0].cert.Equal(first) {
		t.Errorf("%d CAs", len(id.cas))
	}
	if !strings.Contains(log.String(), "cannot add a CA") {
		t.Errorf("nobody was told: %s", log.String())
	}
}
