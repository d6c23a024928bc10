package servecmd_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/eventlog/signin"
)

func TestLogServesUntilInterrupted(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	out, in := io.Pipe()
	code := make(chan int, 1)
	users := configtest.File(t, "users", "# comment\nann:s3cret\n")
	metrics, _ := cmdtest.FreeAddresses(t)
	go func() {
		code <- cmdtest.Shell{}.Stream(ctx, in, io.Discard, "log", "--data", filepath.Join(t.TempDir(), "log"), "--listen", "127.0.0.1:0", "--auth", users, "--log-level", "error", "--metrics", metrics)
		in.Close()
	}()
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	addr := strings.TrimSpace(strings.TrimPrefix(line, "listening on "))
	if _, port, err := net.SplitHostPort(addr); err != nil || port == "0" {
		t.Fatalf("said %q", line)
	}
	log, err := eventlog.Open(ctx, eventlog.Options{Seeds: []string{addr}, SASL: signin.SASL{Mechanism: "SCRAM-SHA-512", User: "ann", Password: "s3cret"}})
	if err != nil {
		t.Fatal(err)
	}
	if err := log.EnsureTopics(ctx, eventlog.TopicSpec{Name: "t", Partitions: 1}); err != nil {
		t.Error(err)
	}
	log.Close()
	if page := get(t, "http://"+metrics+"/metrics"); !strings.Contains(page, "gemello_log_commits_total") {
		t.Errorf("metrics: %s", page)
	}
	conn, err := net.Dial("tcp", metrics)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if status := hubtest.PostWithoutBody(t, conn, "/metrics"); status != http.StatusMethodNotAllowed {
		t.Errorf("a post of metrics: status %d", status)
	}
	cancel()
	if c := <-code; c != cli.ExitDone {
		t.Errorf("exit code %d", c)
	}
}

func get(t *testing.T, url string) string {
	t.Helper()
	resp, err := cmdtest.HTTPClient().Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func TestLogNamesWhatIsWrong(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	file := configtest.File(t, "users", "ann:hunter2\nbob\n")
	twice := configtest.File(t, "users", "ann:a\nann:hunter2\n")
	empty := configtest.File(t, "users", "# nobody\n")
	users := configtest.File(t, "users", "ann:a\n")
	old := t.TempDir()
	if err := os.WriteFile(filepath.Join(old, "meta.json"), []byte("{}"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		name  string
		args  []string
		parts []string
	}{
		{"no data", nil, []string{"--data is required"}},
		{"public without users", []string{"--data", "d", "--listen", "0.0.0.0:9092"}, []string{"--listen", `"0.0.0.0:9092"`, "loopback", "--auth"}},
		{"bad address", []string{"--data", "d", "--listen", "9092"}, []string{"--listen", `"9092"`, "HOST:PORT"}},
		{"wildcard without a name", []string{"--data", "d", "--listen", ":9092", "--auth", users}, []string{"--advertise", `":9092"`}},
		{"line without password", []string{"--data", "d", "--auth", file}, []string{file + ":2", "USER:PASSWORD"}},
		{"user twice", []string{"--data", "d", "--auth", twice}, []string{twice + ":2", `"ann"`}},
		{"no users", []string{"--data", "d", "--auth", empty}, []string{empty, "no user"}},
		{"users missing", []string{"--data", "d", "--auth", "/nonexistent"}, []string{"--auth", "/nonexistent"}},
		{"certificate alone", []string{"--data", "d", "--tls-cert", "/x"}, []string{"--tls-cert and --tls-key"}},
		{"certificate missing", []string{"--data", "d", "--tls-cert", "/nonexistent", "--tls-key", "/nonexistent"}, []string{"--tls-cert", "/nonexistent"}},
		{"retention", []string{"--data", "d", "--retention", "long"}, []string{"--retention", `"long"`, "a duration"}},
		{"size", []string{"--data", "d", "--retention-bytes", "much"}, []string{"--retention-bytes", `"much"`, "a size"}},
		{"busy port", []string{"--data", "d", "--listen", taken.Addr().String()}, []string{"--listen: port", "in use", "choose another port with --listen"}},
		{"log of an earlier version", []string{"--data", old, "--listen", "127.0.0.1:0"}, []string{old, "older version", "gemello device export", "new data directory"}},
		{"busy metrics", []string{"--data", "d", "--listen", "127.0.0.1:0", "--metrics", taken.Addr().String()}, []string{"--metrics", "choose another"}},
		{"a file as data", []string{"--data", users, "--listen", "127.0.0.1:0"}, []string{users}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			code, stdout, stderr := cmdtest.Shell{}.Run(t, append([]string{"log"}, tc.args...)...)
			cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, tc.parts...)
			if strings.Contains(stderr, "hunter2") {
				t.Errorf("a password is shown: %s", stderr)
			}
		})
	}
}

// TestLogTellsClientsOfEachAddressTheirOwn asks at two addresses where the log is.
func TestLogTellsClientsOfEachAddressTheirOwn(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	inside, outside := cmdtest.FreeAddresses(t)
	out, in := io.Pipe()
	code := make(chan int, 1)
	go func() {
		code <- cmdtest.Shell{}.Stream(ctx, in, io.Discard, "log", "--data", filepath.Join(t.TempDir(), "log"), "--log-level", "error",
			"--listen", inside+","+outside, "--advertise", "hub.internal:9092,localhost:9094")
		in.Close()
	}()
	lines := bufio.NewScanner(out)
	for _, want := range []string{"listening on hub.internal:9092", "listening on localhost:9094"} {
		if !lines.Scan() || lines.Text() != want {
			t.Fatalf("said %q, want %q", lines.Text(), want)
		}
	}
	for addr, want := range map[string]string{inside: "hub.internal:9092", outside: "localhost:9094"} {
		cl, err := kgo.NewClient(kgo.SeedBrokers(addr))
		if err != nil {
			t.Fatal(err)
		}
		meta, err := kadm.NewClient(cl).BrokerMetadata(ctx)
		cl.Close()
		if err != nil || len(meta.Brokers) != 1 || net.JoinHostPort(meta.Brokers[0].Host, fmt.Sprint(meta.Brokers[0].Port)) != want {
			t.Errorf("%s: %+v, %v; want %s", addr, meta.Brokers, err, want)
		}
	}
	cancel()
	if got := <-code; got != 0 {
		t.Errorf("exit code %d", got)
	}
}
