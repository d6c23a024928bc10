package devicecmd_test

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

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

// storageKey returns the key in the connection string for files.
func storageKey(t *testing.T, n *cmdtest.Node) string {
	t.Helper()
	_, key, _ := strings.Cut(n.Must(t, "connection-string", "--files"), "AccountKey=")
	key, _, _ = strings.Cut(key, ";")
	return key
}

// fileStatus fetches a file's URL from this node, whatever port the URL names.
func fileStatus(t *testing.T, n *cmdtest.Node, address string) int {
	t.Helper()
	u, err := url.Parse(strings.TrimSpace(address))
	if err != nil {
		t.Fatal(err)
	}
	pem, err := os.ReadFile(n.Info.CA)
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: u.Hostname()}}
	defer transport.CloseIdleConnections()
	u.Host = n.Info.Listen["https"][0]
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
	t.Parallel()
	dir := t.TempDir()
	n := cmdtest.StartNode(t, filepath.Join(dir, "from"))
	oldKey, oldURL := storageKey(t, n), n.Must(t, "file", "url", "d1/f")
	if status := fileStatus(t, n, oldURL); status != http.StatusNotFound {
		t.Fatalf("before the rotation: %d", status)
	}
	n.Must(t, "file", "rotate-key")
	newKey, newURL := storageKey(t, n), n.Must(t, "file", "url", "d1/f")
	check := func(when string) {
		t.Helper()
		if key := storageKey(t, n); key != newKey || key == oldKey {
			t.Errorf("%s: the connection string does not have the new key", when)
		}
		if before, after := fileStatus(t, n, oldURL), fileStatus(t, n, newURL); before != http.StatusForbidden || after != http.StatusNotFound {
			t.Errorf("%s: the old URL got %d, the new one %d", when, before, after)
		}
	}
	check("at once")
	backup := filepath.Join(dir, "hub.backup")
	n.Must(t, "backup", backup, "--with-key")
	if b, err := os.ReadFile(backup); err != nil || bytes.Contains(b, []byte(newKey)) {
		t.Errorf("the backup has the key in clear, or %v", err)
	}
	n.Stop()
	n = cmdtest.StartNode(t, n.Data)
	check("after a restart")
	n.Stop()
	to := filepath.Join(dir, "to")
	if code, _, stderr := (cmdtest.Shell{}).RunContext(t.Context(), "restore", backup, "--data", to); code != cli.ExitDone {
		t.Fatal(stderr)
	}
	n = cmdtest.StartNode(t, to)
	check("after a restore")
}
