package est

import (
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"math/big"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/ingest"
)

// rig is a Server whose enroller and issuer record what reaches them.
type rig struct {
	*Server
	leaf, ca, serverCA *x509.Certificate
	csr                []byte

	err       error // of the enroller and the issuer
	now       time.Duration
	applicant *ingest.Applicant
	renewal   *issuance.Request
	got       []byte // the last CSR
	refusals  []ingest.Refusal
}

const rightKey = "c2VjcmV0"

var filtered = netip.MustParseAddrPort("192.0.2.66:1")

func newRig(t testing.TB) *rig {
	t.Helper()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	sign := func(name string, serial []byte) *x509.Certificate {
		template := &x509.Certificate{SerialNumber: new(big.Int).SetBytes(serial), Subject: pkix.Name{CommonName: name}}
		der, err := x509.CreateCertificate(nil, template, template, key.Public(), key)
		if err != nil {
			t.Fatal(err)
		}
		c, err := x509.ParseCertificate(der)
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	marked := make([]byte, credential.SerialBytes)
	copy(marked, credential.SerialMark)
	r := &rig{leaf: sign("d1", marked), ca: sign("devices", []byte{1}), serverCA: sign("servers", []byte{2})}
	var err error
	if r.csr, err = x509.CreateCertificateRequest(nil, &x509.CertificateRequest{Subject: r.leaf.Subject}, key); err != nil {
		t.Fatal(err)
	}
	r.Server = New(Options{
		Issuer: r, Enroller: r, Elapsed: func() time.Duration { return r.now },
		ServerCAs: func() ([]*x509.Certificate, error) { return []*x509.Certificate{r.serverCA, r.ca}, nil },
		Accepts:   func(a netip.Addr) bool { return a != filtered.Addr() },
		Refused:   func(f ingest.Refusal) { r.refusals = append(r.refusals, f) },
	})
	return r
}

func (r *rig) Enroll(_ context.Context, a *ingest.Applicant, key string, csr []byte) (*issuance.Certificate, error) {
	if key != "" && key != rightKey {
		return nil, ingest.ErrUnauthorized
	}
	r.applicant, r.got = a, csr
	return &issuance.Certificate{Chain: []*x509.Certificate{r.leaf, r.ca}}, r.err
}

func (r *rig) Issue(_ context.Context, q issuance.Request) (*issuance.Certificate, error) {
	r.renewal, r.got = &q, q.CSR
	return &issuance.Certificate{Chain: []*x509.Certificate{r.leaf, r.ca}}, r.err
}

func (r *rig) Check(context.Context, issuance.Request) error { return r.err }

func (r *rig) Authorities(context.Context) ([]*x509.Certificate, error) {
	return []*x509.Certificate{r.ca}, r.err
}

func (r *rig) body() string { return base64.StdEncoding.EncodeToString(r.csr) }

// option changes a request.
type option func(*http.Request)

func password(id, key string) option { return func(q *http.Request) { q.SetBasicAuth(id, key) } }
func header(name, value string) option {
	return func(q *http.Request) { q.Header.Set(name, value) }
}
func from(address string) option { return func(q *http.Request) { q.RemoteAddr = address } }
func showing(c *x509.Certificate) option {
	return func(q *http.Request) { q.TLS.PeerCertificates = []*x509.Certificate{c} }
}

func (r *rig) call(method, operation, body string, options ...option) *httptest.ResponseRecorder {
	q := httptest.NewRequestWithContext(context.Background(), method, prefix+operation, strings.NewReader(body))
	q.TLS = &tls.ConnectionState{TLSUnique: []byte("this session")}
	q.Header.Set("Content-Type", typeRequest)
	for _, o := range options {
		o(q)
	}
	w := httptest.NewRecorder()
	r.ServeHTTP(w, q)
	return w
}
