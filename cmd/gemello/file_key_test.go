package main

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// storageKey returns the key in the connection string for files.
func (n *testNode) storageKey(t *testing.T) string {
	t.Helper()
	_, key, _ := strings.Cut(n.must(t, "connection-string", "--files"), "AccountKey=")
	key, _, _ = strings.Cut(key, ";")
	return key
}

// fileStatus fetches a file's URL from this node, whatever port the URL names.
func (n *testNode) fileStatus(t *testing.T, address string) int {
	t.Helper()
	u, err := url.Parse(strings.TrimSpace(address))
	if err != nil {
		t.Fatal(err)
	}
	pem, err := os.ReadFile(n.info.CA)
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: u.Hostname()}}
	defer transport.CloseIdleConnections()
	u.Host = n.info.Listen["https"][0]
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, u.String(), nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := transport.RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	return resp.StatusCode
}

func TestARotatedStorageKeySurvivesRestartAndRestore(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	dir := t.TempDir()
	n := startTestNode(t, filepath.Join(dir, "from"))
	oldKey, oldURL := n.storageKey(t), n.must(t, "file", "url", "d1/f")
	if status := n.fileStatus(t, oldURL); status != http.StatusNotFound {
		t.Fatalf("before the rotation: %d", status)
	}
	n.must(t, "file", "rotate-key")
	newKey, newURL := n.storageKey(t), n.must(t, "file", "url", "d1/f")
	check := func(when string) {
		t.Helper()
		if key := n.storageKey(t); key != newKey || key == oldKey {
			t.Errorf("%s: the connection string does not have the new key", when)
		}
		if before, after := n.fileStatus(t, oldURL), n.fileStatus(t, newURL); before != http.StatusForbidden || after != http.StatusNotFound {
			t.Errorf("%s: the old URL got %d, the new one %d", when, before, after)
		}
	}
	check("at once")
	backup := filepath.Join(dir, "hub.backup")
	n.must(t, "backup", backup, "--with-key")
	if b, err := os.ReadFile(backup); err != nil || bytes.Contains(b, []byte(newKey)) {
		t.Errorf("the backup has the key in clear, or %v", err)
	}
	n.stop()
	n = startTestNode(t, n.data)
	check("after a restart")
	n.stop()
	to := filepath.Join(dir, "to")
	if code, _, stderr := (shell{}).runContext(t.Context(), "restore", backup, "--data", to); code != exitDone {
		t.Fatal(stderr)
	}
	n = startTestNode(t, to)
	check("after a restore")
}
