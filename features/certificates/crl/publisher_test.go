package crl_test

import (
	"context"
	"crypto/x509"
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/certificates/castore"
	"github.com/gemello/gemello/features/certificates/catest"
	"github.com/gemello/gemello/features/certificates/crl"
)

type bench struct {
	*catest.Hub
	t *testing.T
	p *crl.Publisher
}

func newBench(t *testing.T) bench {
	h := catest.NewHub()
	return bench{h, t, crl.New(crl.Options{CAs: h.CAs, Registry: h, Logger: slog.New(slog.DiscardHandler), Now: h.Now, Elapsed: h.Elapsed})}
}

func (b bench) want(status int, method, path string) []byte {
	b.t.Helper()
	w := httptest.NewRecorder()
	if b.p.ServeHTTP(w, httptest.NewRequest(method, path, nil)); w.Code != status {
		b.t.Fatalf("%s %s: %d %s", method, path, w.Code, w.Body)
	}
	return w.Body.Bytes()
}

func (b bench) entries(ca castore.CA) []x509.RevocationListEntry {
	b.t.Helper()
	list := catest.Must(x509.ParseRevocationList(b.want(200, "GET", crl.PathOf(ca.ID()))))
	if err := list.CheckSignatureFrom(ca.Certificate()); err != nil {
		b.t.Fatal(err)
	}
	return list.RevokedCertificateEntries
}

func TestEachCAListsItsOwnCertificates(t *testing.T) {
	b := newBench(t)
	b.want(404, "GET", crl.Path)
	old := b.StartCA(t)
	c := b.Enroll(t, "d1", time.Hour)
	if got := b.entries(old); len(got) > 0 {
		t.Errorf("a new CA lists %v", got)
	}
	b.Revoke("d1")
	next := b.StartCA(t)
	if got := b.entries(next); len(got) > 0 {
		t.Errorf("the next CA lists %v", got)
	}
	if got := b.entries(old); len(got) != 1 || got[0].SerialNumber.Cmp(c.SerialNumber) != 0 || got[0].ReasonCode != int(device.ReasonRevoked) {
		t.Errorf("the retired CA lists %v", got)
	}
	if text := string(b.want(200, "GET", crl.Path)); strings.Count(text, "BEGIN X509 CRL") != 2 {
		t.Errorf("the PEM file is %s", text)
	}
	b.want(404, "GET", crl.PathOf("unknown"))
	b.want(405, "POST", crl.Path)
}

func TestRequestsShareOneList(t *testing.T) {
	b := newBench(t)
	ca := b.StartCA(t)
	b.Enroll(t, "d1", time.Hour)
	b.Enroll(t, "d2", time.Hour)
	b.entries(ca)
	b.Revoke("d1") // on another node
	if b.want(404, "GET", crl.PathOf("unknown")); len(b.entries(ca)) != 0 || b.Scans != 1 {
		t.Errorf("the registry was read %d times", b.Scans)
	}
	if b.Pass(2 * time.Second); len(b.entries(ca)) != 1 {
		t.Error("the list is outdated")
	}
	b.Revoke("d2")
	if b.p.Changed(); len(b.entries(ca)) != 2 {
		t.Error("the list lacks this node's revocation")
	}

	b.Err = device.ErrUnavailable
	if b.Pass(time.Minute); len(b.entries(ca)) != 2 {
		t.Error("the last list is not served during an outage")
	}
	b.Pass(time.Hour)
	scans := b.Scans
	b.want(503, "GET", crl.Path)
	if b.want(503, "GET", crl.Path); b.Scans != scans+1 {
		t.Error("each request repeats a failed build")
	}
}

// waiting is a registry whose partitions are moving.
type waiting struct{ *catest.Hub }

func (w waiting) Revocations(ctx context.Context, after string, limit int) ([]device.Revocations, error) {
	w.Pass(5 * time.Second)
	return w.Hub.Revocations(ctx, after, limit)
}

func TestAFailoverDoesNotDelayTheNextList(t *testing.T) {
	b := newBench(t)
	b.p = crl.New(crl.Options{CAs: b.CAs, Registry: waiting{b.Hub}, Logger: slog.New(slog.DiscardHandler), Now: b.Now, Elapsed: b.Elapsed})
	ca := b.StartCA(t)
	b.Enroll(t, "d1", time.Hour)
	b.Err = device.ErrUnavailable
	b.want(503, "GET", crl.Path)
	b.Err = nil
	b.Pass(2 * time.Second)
	b.want(200, "GET", crl.Path)
	b.Revoke("d1")
	if b.Pass(2 * time.Second); len(b.entries(ca)) != 1 {
		t.Error("the list is outdated")
	}
}
