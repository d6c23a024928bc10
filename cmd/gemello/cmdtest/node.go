package cmdtest

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/freeport"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/pki"
)

// Node runs a node in this process until the test ends.
type Node struct {
	Data string
	Info *datadir.RunInfo
	Stop func()
}

func StartNode(t *testing.T, data string, args ...string) *Node {
	t.Helper()
	if entries, _ := os.ReadDir(data); len(entries) == 0 && !slices.Contains(args, "--hostnames") {
		copyCertificates(t, data)
	}
	ctx, cancel := context.WithCancel(t.Context())
	type result struct {
		code   int
		stderr string
	}
	done := make(chan result, 1)
	go func() {
		code, _, stderr := Shell{}.RunContext(ctx, append([]string{"serve", "--data", data, "--logging.level", "error", "--log.partitions", "2",
			"--log.listen", "127.0.0.1:0", "--listeners.mqtts", "127.0.0.1:0", "--listeners.https", "127.0.0.1:0", "--listeners.admin", "127.0.0.1:0"}, args...)...)
		done <- result{code, stderr}
	}()
	stopped := false
	n := &Node{Data: data, Stop: func() {
		if stopped {
			return
		}
		stopped = true
		cancel()
		if r := <-done; r.code != cli.ExitDone {
			t.Errorf("serve ended with %d: %s", r.code, r.stderr)
		}
	}}
	t.Cleanup(n.Stop)
	n.Info = AwaitNode(t, data)
	return n
}

// sharedCertificates returns the files of a node's CAs and server certificates, by name.
var sharedCertificates = sync.OnceValues(func() (map[string][]byte, error) {
	dir, err := os.MkdirTemp("", "gemello-pki-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	if _, err := pki.Open(pki.Options{Dir: dir, Names: config.Default().Hostnames}); err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(dir)
	files := map[string][]byte{}
	for _, e := range entries {
		if files[e.Name()], err = os.ReadFile(filepath.Join(dir, e.Name())); err != nil {
			break
		}
	}
	return files, err
})

// copyCertificates creates a data directory with the shared certificates, because generating two RSA
// keys is much of the work of a node's first start.
func copyCertificates(t *testing.T, data string) {
	t.Helper()
	files, err := sharedCertificates()
	if err != nil {
		t.Fatal(err)
	}
	dir, err := datadir.Open(data)
	if err != nil {
		t.Fatal(err)
	}
	defer dir.Close()
	if err := os.Mkdir(dir.Join(datadir.PkiDir), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, content := range files {
		if err := os.WriteFile(dir.Join(datadir.PkiDir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// Must runs a command against the node and returns what it printed.
func (n *Node) Must(t *testing.T, args ...string) string {
	t.Helper()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for deadline := time.Now().Add(30 * time.Second); ; <-tick.C {
		code, stdout, stderr := n.Run(t, "", args...)
		if code == cli.ExitDone {
			return stdout
		}
		// Reads are refused while a partition recovers.
		if !strings.Contains(stderr, "ServiceUnavailable") || time.Now().After(deadline) {
			t.Fatalf("%v: code %d, %s", args, code, stderr)
		}
	}
}

func (n *Node) Run(t *testing.T, stdin string, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	return Shell{Stdin: stdin}.Run(t, append(args, "--data", n.Data)...)
}

// Poll waits for a condition that runs a command and may take seconds to come true. Under the race
// detector, commands without a pause between them would take a whole core from the nodes.
func Poll(t *testing.T, what string, holds func() bool) {
	t.Helper()
	hubtest.Eventually(t, what, func() bool {
		if holds() {
			return true
		}
		pause.For(t.Context(), 100*time.Millisecond)
		return false
	})
}

// Simulate runs simulated devices until stop is called or the test ends.
func (n *Node) Simulate(t *testing.T, flags ...string) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		if code, _, stderr := (Shell{}).RunContext(ctx, append([]string{"simulate", "--data", n.Data}, flags...)...); code != cli.ExitDone {
			t.Errorf("simulate ended with %d: %s", code, stderr)
		}
	})
	stop = func() { cancel(); running.Wait() }
	t.Cleanup(stop)
	return stop
}

// Request is one of an SDK, over HTTPS and with a token that the arguments of gemello
// token say; headers are name and value in turn.
func (n *Node) Request(t *testing.T, token []string, method, target, body string, headers ...string) (answer string) {
	t.Helper()
	trust, err := cli.ClientTLS(n.Info.CA)
	if err != nil {
		t.Fatal(err)
	}
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: trust, DisableKeepAlives: true}, Timeout: hubtest.Patience}
	sas := strings.TrimSpace(n.Must(t, append([]string{"token"}, token...)...))
	status := http.StatusServiceUnavailable
	hubtest.Eventually(t, method+" "+target, func() bool {
		r, err := http.NewRequestWithContext(t.Context(), method, fmt.Sprintf("https://localhost:%d%s?api-version=2021-04-12", n.Info.Ports["https"], target), strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Authorization", sas)
		for i := 0; i < len(headers); i += 2 {
			r.Header.Set(headers[i], headers[i+1])
		}
		resp, err := client.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		b, err := io.ReadAll(resp.Body)
		if err != nil {
			t.Fatal(err)
		}
		status, answer = resp.StatusCode, string(b)
		return status != http.StatusServiceUnavailable // as while a partition recovers
	})
	if status >= 300 {
		t.Fatalf("%s %s: %d %s", method, target, status, answer)
	}
	return answer
}

// FreeAddresses returns two loopback addresses with consecutive free ports. The system does not
// hand these ports to other tests, so they stay free while nothing listens on them.
func FreeAddresses(t *testing.T) (first, second string) {
	t.Helper()
	first, err := freeport.Loopback()
	if err != nil {
		t.Fatal(err)
	}
	at := netip.MustParseAddrPort(first)
	return first, netip.AddrPortFrom(at.Addr(), at.Port()+1).String()
}

// AwaitNode waits until a node has written its run.json.
func AwaitNode(t testing.TB, data string) *datadir.RunInfo {
	t.Helper()
	deadline := time.After(30 * time.Second)
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		info, err := datadir.ReadRunInfo(data)
		if err == nil {
			return info
		}
		select {
		case <-deadline:
			t.Fatalf("the node is not there: %v", err)
		case <-tick.C:
		}
	}
}
