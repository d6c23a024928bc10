//go:build unix

package child

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/hub/datadir"
)

func script(t *testing.T, o Options, text string) *Process {
	t.Helper()
	p, err := Start(o, "sh", "-c", text)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Kill)
	return p
}

func TestAFailureQuotesTheOutput(t *testing.T) {
	for text, want := range map[string]string{
		`echo noise; echo "gemello: no disk" >&2; exit 2`: "the process 'node a' exited: no disk",
		`echo "panic: oh"; echo "main.go:1"; exit 2`:      "the process 'node a' exited (exit status 2); its output ends with: panic: oh\nmain.go:1",
		`kill -9 $$`: "the process 'node a' exited (signal: killed) without any output",
	} {
		err := script(t, Options{Name: "node a"}, text).Await(t.Context(), func() bool { return false })
		if err == nil || err.Error() != want {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}

func TestTheRunFileOfAnotherProcessIsIgnored(t *testing.T) {
	data := t.TempDir()
	if err := os.WriteFile(filepath.Join(data, datadir.RunFile), []byte(`{"pid":1}`), 0o600); err != nil {
		t.Fatal(err)
	}
	o := Options{HoldStdin: true, Env: append(os.Environ(), "RUN="+filepath.Join(data, datadir.RunFile))}
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := script(t, o, "read _").AwaitNode(cancelled, data); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v for the file of process 1", err)
	}
	p := script(t, o, `echo "{\"pid\":$$}" >"$RUN"; read _`)
	if info, err := p.AwaitNode(t.Context(), data); err != nil || info.PID != p.PID() {
		t.Errorf("got %+v, %v", info, err)
	}
}

func TestStopKillsAProcessThatIgnoresIt(t *testing.T) {
	log := filepath.Join(t.TempDir(), "log")
	p := script(t, Options{Log: log, HoldStdin: true}, `trap "" TERM; echo ready; read _`)
	err := p.Await(t.Context(), func() bool {
		text, _ := os.ReadFile(log)
		return len(text) > 0
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Stop(time.Millisecond); err == nil || !strings.Contains(err.Error(), "was killed") || p.Running() {
		t.Errorf("got %v, running: %t", err, p.Running())
	}
}
