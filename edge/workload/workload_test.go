package workload

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/pki"
)

func newServer(t testing.TB, dir string) *Server {
	sealer, err := credential.NewSealer(make([]byte, 32), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	s := New(Options{Dir: dir, Sealer: sealer, TrustBundle: func() []byte { return []byte("PEM\n") },
		Certificates: Certificates{Modules: &pki.Issuer{Dir: t.TempDir(), Now: time.Now}, GatewayNames: []string{"gw", "192.0.2.1"}, HubName: "hub.test"},
		Key: func(_ context.Context, module string) (string, []byte, error) {
			if module == "new" {
				return "", nil, errors.New("no key yet")
			}
			return "7", []byte("Jefe"), nil
		}})
	t.Cleanup(s.Close)
	return s
}

func open(t *testing.T, s *Server, module string) string {
	t.Helper()
	path, err := s.Open(module)
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// shortDir returns a directory whose path leaves room for a socket on every system.
func shortDir(t *testing.T) string {
	dir, err := os.MkdirTemp("", "w")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

// ask sends a request as the Java SDK does: the host is a path, and the answer is read to its end.
func ask(t *testing.T, socket, line, body string) string {
	t.Helper()
	conn, err := net.Dial("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	fmt.Fprintf(conn, "%s?api-version=2018-06-28 HTTP/1.1\r\nHost: %s\r\nContent-Length: %d\r\n\r\n%s", line, socket, len(body), body)
	answer, _ := io.ReadAll(conn)
	return string(answer)
}

// The key, data and digest are the second test case of RFC 4231.
const (
	signBody = `{"keyId":"primary","algo":"HMACSHA256","data":"d2hhdCBkbyB5YSB3YW50IGZvciBub3RoaW5nPw=="}`
	digest   = `{"digest":"W9zBRr9gdU5qBCQmCJV1x1oAPwidJzmDnexYuWTsOEM="}`
)

func TestRequests(t *testing.T) {
	s := newServer(t, shortDir(t))
	open(t, s, "b")
	for _, c := range []struct{ module, line, body, status, want string }{
		{"a", "GET /trust-bundle", "", "200", `{"certificate":"PEM\n-----BEGIN CERTIFICATE`},
		{"a", "POST /modules/a/genid/7/sign", signBody, "200", digest},
		{"a", "POST /modules/%61/genid/7/sign", signBody, "200", digest},
		{"a", "POST /modules/b/genid/7/sign", signBody, "403", "only for module a"},
		{"a", "POST /modules/$edgeHub/genid/7/sign", signBody, "403", "only for module a"},
		{"a", "POST /modules/a/genid/6/sign", signBody, "403", "generation"},
		{"a", "POST /modules/a/genid/7/sign", `{"data":"!"}`, "400", "base64"},
		{"a", "POST /modules/a/genid/7/sign", `{"data":"AA==","algo":"MD5"}`, "400", "algo"},
		{"a", "POST /modules/a/genid/7/sign", `{"data":"AA==","keyId":"secondary"}`, "400", "keyId"},
		{"a", "POST /modules/a/genid/7/sign", strings.Repeat(" ", maxRequestBytes), "413", "at most"},
		{"a", "POST /modules/a/certificate/identity", "{}", "404", "trust-bundle"},
		{"a", "POST /modules/a/genid/7/encrypt", "{}", "400", "plaintext"},
		{"a", "POST /modules/b/genid/7/decrypt", "{}", "403", "only for module a"},
		{"a", "POST /modules/a/genid/7/certificate/server", `{"commonName":"GW"}`, "403", "gateway-certificate:a"},
		{"a", "POST /modules/a/genid/7/certificate/server", `{"commonName":"::ffff:192.0.2.1"}`, "403", "pose as the gateway"},
		{"a", "POST /modules/a/genid/7/certificate/server", `{"commonName":"B"}`, "403", "another module"},
		{"a", "POST /modules/a/genid/7/certificate/server", `{"commonName":"hub.test"}`, "403", "the hub"},
		{"a", "POST /modules/a/genid/7/certificate/server", `{"commonName":"gw."}`, "400", "commonName"},
		{"a", "POST /modules/a/genid/7/certificate/server", `{"commonName":"*.test"}`, "400", "wildcard"},
		{"a", "nonsense", "", "400", "HTTP"},
		{"new", "POST /modules/new/genid/7/sign", signBody, "503", "try again"},
	} {
		answer := ask(t, open(t, s, c.module), c.line, c.body)
		if !strings.HasPrefix(answer, "HTTP/1.1 "+c.status) || !strings.Contains(answer, c.want) || !strings.Contains(answer, "Content-Type: application/json") {
			t.Errorf("%s: got %q, want %s with %s", c.line, answer, c.status, c.want)
		}
	}
}

func TestIdleConnectionsAffectOnlyTheirModule(t *testing.T) {
	s := newServer(t, shortDir(t))
	for range 2 * maxConnections {
		conn, err := net.Dial("unix", open(t, s, "greedy"))
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
	}
	if answer := ask(t, open(t, s, "a"), "POST /modules/a/genid/7/sign", signBody); !strings.HasSuffix(answer, digest) {
		t.Error(answer)
	}
	s.Close()
}

// An open directory stands in for the mount of a container that outlives the gateway.
func TestMountedDirectorySurvivesARestart(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs /proc")
	}
	dir := filepath.Join(t.TempDir(), strings.Repeat("long", 40))
	first := newServer(t, dir)
	socket, dropped := open(t, first, "a"), open(t, first, "dropped")
	mount, err := os.Open(filepath.Dir(socket))
	if err != nil {
		t.Fatal(err)
	}
	defer mount.Close()
	first.Close()

	second := newServer(t, dir)
	if err := second.Keep([]string{"a"}); err != nil {
		t.Fatal(err)
	}
	open(t, second, "a")
	if answer := ask(t, fmt.Sprintf("/proc/self/fd/%d/%s", mount.Fd(), socketName), "POST /modules/a/genid/7/sign", signBody); !strings.HasSuffix(answer, digest) {
		t.Error(answer)
	}
	if _, err := os.Stat(filepath.Dir(dropped)); err == nil {
		t.Error("the directory of a dropped module is left")
	}
	for path, want := range map[string]os.FileMode{dir: 0o700, filepath.Dir(socket): 0o755, socket: 0o666} {
		if info, err := os.Stat(path); err != nil || info.Mode().Perm() != want {
			t.Errorf("%s: %v, %v; want mode %v", path, info, err, want)
		}
	}
	if _, err := second.Open("../a"); err == nil {
		t.Error("a path was accepted as a module name")
	}
}

func TestMount(t *testing.T) {
	for dir, want := range map[string]string{"/data/a": "/data/a", "/my data/a": "/run/gemello-workload", "/" + strings.Repeat("x", 100): "/run/gemello-workload"} {
		_, target, env := Mount(dir+"/workload.sock", []string{"IOTEDGE_WORKLOADURI=old", "A=1"})
		if target != want || !slices.Equal(env, []string{"A=1", "IOTEDGE_WORKLOADURI=unix://" + want + "/workload.sock"}) {
			t.Errorf("%s: mounted at %s with %q", dir, target, env)
		}
	}
}

func FuzzRequest(f *testing.F) {
	f.Add("/modules/a/genid/7/sign", signBody)
	f.Add("/modules/a/../b/genid/7/sign", signBody)
	f.Add("/modules/a/genid/7/decrypt", `{"ciphertext":"AQ==","initializationVector":""}`)
	s := newServer(f, f.TempDir())
	s.o.Key = func(_ context.Context, module string) (string, []byte, error) {
		if module != "a" {
			panic("the key of module " + module + " was used")
		}
		return "7", nil, nil
	}
	f.Fuzz(func(t *testing.T, path, body string) {
		s.answer(t.Context(), strings.NewReader(fmt.Sprintf("POST %s HTTP/1.1\r\nContent-Length: %d\r\n\r\n%s", path, len(body), body)), "a")
	})
}
