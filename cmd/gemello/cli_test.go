package main

import (
	"bytes"
	"context"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"github.com/gemello/gemello/internal/nodelist"
	"github.com/gemello/gemello/internal/testbuild"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// shell is one call of the program.
type shell struct {
	env   map[string]string
	stdin string
}

// run returns what a shell would see. The environment is the test's own.
func (s shell) run(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	return s.runContext(t.Context(), args...)
}

func (s shell) runContext(ctx context.Context, args ...string) (code int, stdout, stderr string) {
	var out, err bytes.Buffer
	code = s.stream(ctx, &out, &err, args...)
	return code, out.String(), err.String()
}

// stream runs a command whose output the test reads while the command is running.
func (s shell) stream(ctx context.Context, stdout, stderr io.Writer, args ...string) (code int) {
	return s.app(stdout, stderr).run(ctx, args)
}

func (s shell) app(stdout, stderr io.Writer) *app {
	return &app{
		stdin: strings.NewReader(s.stdin), stdout: stdout, stderr: stderr,
		lookupEnv: func(name string) (string, bool) { v, ok := s.env[name]; return v, ok },
		environ:   s.environ, executable: testbuild.SharedProgram,
	}
}

// environ returns the shell's variables. Unless they name a list of running nodes, the list is off, because
// the processes of tests must not appear among the user's nodes.
func (s shell) environ() []string {
	all := []string{nodelist.Off}
	for name, value := range s.env {
		all = append(all, name+"="+value)
	}
	return all
}

// command prepares a child process, which has the shell's variables in addition to those of the test.
func (s shell) command(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(name, args...)
	cmd.Env = append(os.Environ(), s.environ()...)
	return cmd
}

// wantOneLine checks an exit code and that the complaint is one line with the
// given parts.
func wantOneLine(t *testing.T, code, wantCode int, stdout, stderr string, parts ...string) {
	t.Helper()
	if code != wantCode {
		t.Errorf("exit code %d, want %d; stderr: %s", code, wantCode, stderr)
	}
	if stdout != "" {
		t.Errorf("stdout %q, want none", stdout)
	}
	if strings.Count(stderr, "\n") != 1 || !strings.HasPrefix(stderr, "gemello: ") || !strings.HasSuffix(stderr, "\n") {
		t.Errorf("stderr is not one line: %q", stderr)
	}
	for _, p := range parts {
		if !strings.Contains(stderr, p) {
			t.Errorf("stderr %q lacks %q", stderr, p)
		}
	}
}
