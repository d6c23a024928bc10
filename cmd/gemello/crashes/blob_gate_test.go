package crashes_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"math/big"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"
)

// blobGate is a proxy between a hub's jobs and the hub's blob storage. While the gate is closed, a
// job can do all of its work except the last step. So a kill always finds the job running, however
// late the test is.
type blobGate struct {
	*httptest.Server
	env    map[string]string // makes a node trust the gate
	user   atomic.Pointer[blobUser]
	closed atomic.Bool
	reads  atomic.Int64
	held   atomic.Bool // a request is waiting at the gate
}

func startBlobGate(t *testing.T) *blobGate {
	t.Helper()
	const host = "127.63.0.2" // no name of the hub's
	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", host+":0")
	if err != nil {
		t.Skipf("this system has one loopback address: %v", err)
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(24 * time.Hour), IPAddresses: []net.IP{net.ParseIP(host)}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	trusted := filepath.Join(t.TempDir(), "gate.pem")
	if err := os.WriteFile(trusted, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600); err != nil {
		t.Fatal(err)
	}
	g := &blobGate{env: map[string]string{"SSL_CERT_FILE": trusted, "GEMELLO_FILES_HOSTS": host}}
	g.Server = &httptest.Server{
		Listener: listener, Config: &http.Server{Handler: g},
		TLS: &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}},
	}
	g.StartTLS()
	t.Cleanup(g.Close)
	return g
}

// closeFor closes the gate for the user's next job.
func (g *blobGate) closeFor(u *blobUser) {
	g.user.Store(u)
	g.reads.Store(0)
	g.held.Store(false)
	g.closed.Store(true)
}

func (g *blobGate) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	hold := func() {
		g.held.Store(true)
		<-r.Context().Done()
		panic(http.ErrAbortHandler)
	}
	closed, u := g.closed.Load(), g.user.Load()
	if closed && r.Method == http.MethodPut && r.URL.Query().Get("comp") != "block" {
		// This request would complete a blob. The server notices the kill only after the body.
		_, _ = io.Copy(io.Discard, r.Body)
		hold()
	}
	info, _ := u.At()
	(&httputil.ReverseProxy{
		Rewrite:   func(p *httputil.ProxyRequest) { p.SetURL(&url.URL{Scheme: "https", Host: info.Listen["https"][0]}) },
		Transport: u.http.Transport,
		// Without a length, the response ends only when this handler returns.
		ModifyResponse: func(resp *http.Response) error { resp.Header.Del("Content-Length"); return nil },
	}).ServeHTTP(w, r)
	// An import reads its file once to count the lines, and then again to carry them out.
	if closed && r.Method == http.MethodGet && g.reads.Add(1) > 1 {
		hold()
	}
}
