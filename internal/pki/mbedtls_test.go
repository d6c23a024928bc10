package pki

import (
	"crypto/tls"
	"net"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"
)

// Mbed TLS is the TLS library of ESP32 firmware.
func TestMbedTLSConnects(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	client := buildMbedTLSClient(t)
	c := &clock{time.Now()}
	fresh := mustOpen(t, Options{Dir: t.TempDir(), Names: []string{"hub.example.com", "10.1.2.3"}})
	old := criticalIdentity(t, c, "")
	upgraded := mustOpen(t, old.o)
	for _, tc := range []struct {
		name         string
		server       *Identity
		caFile, want string
	}{
		{"new hub", fresh, fresh.CAFile(), "connected"},
		{"upgraded hub", upgraded, upgraded.CAFile(), "connected"},
		{"previous CA file", upgraded, old.cas[0].earlierFile(old.o.Dir), "CA file: -0x2562"},
		{"node before its upgrade", old, upgraded.CAFile(), "handshake: -0x2562"},
		{"another hub's CA file", upgraded, fresh.CAFile(), "handshake: -0x2700"},
	} {
		port := serveHandshakes(t, tc.server)
		for _, kind := range kinds {
			suite := "TLS-ECDHE-" + kind.name + "-WITH-AES-128-GCM-SHA256"
			out, err := exec.CommandContext(t.Context(), client, port, "hub.example.com", tc.caFile, suite).CombinedOutput()
			if string(out) != tc.want {
				t.Errorf("%s, %s: got %q (%v), want %q", tc.name, kind.name, out, err, tc.want)
			}
		}
	}
}

// buildMbedTLSClient compiles the client, and returns its path.
func buildMbedTLSClient(t *testing.T) string {
	t.Helper()
	const source = "testdata/mbedtls_client.c"
	if err := exec.CommandContext(t.Context(), "cc", "-E", source).Run(); err != nil {
		t.Skipf("needs a C compiler and Mbed TLS (libmbedtls-dev): %v", err)
	}
	client := filepath.Join(t.TempDir(), "mbedtls_client")
	out, err := exec.CommandContext(t.Context(), "cc", "-o", client, source, "-lmbedtls", "-lmbedx509", "-lmbedcrypto").CombinedOutput()
	if err != nil {
		t.Fatalf("cannot compile %s: %v\n%s", source, err, out)
	}
	return client
}

// serveHandshakes answers TLS handshakes until the test ends, and returns the port.
func serveHandshakes(t *testing.T, id *Identity) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var server sync.WaitGroup
	server.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			_ = tls.Server(conn, id.TLSConfig()).HandshakeContext(t.Context()) // the client reports the result
			conn.Close()
		}
	})
	t.Cleanup(func() {
		l.Close()
		server.Wait()
	})
	return strconv.Itoa(l.Addr().(*net.TCPAddr).Port)
}
