package cmdtest

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/root"
	"github.com/gemello/gemello/hub/child"
	"github.com/gemello/gemello/internal/dev/testbuild"
	"github.com/gemello/gemello/internal/nodelist"
)

// Shell is one call of the program.
type Shell struct {
	Env   map[string]string
	Stdin string
}

// Run returns what a shell would see. The environment is the test's own.
func (s Shell) Run(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	return s.RunContext(t.Context(), args...)
}

func (s Shell) RunContext(ctx context.Context, args ...string) (code int, stdout, stderr string) {
	var out, err bytes.Buffer
	code = s.Stream(ctx, &out, &err, args...)
	return code, out.String(), err.String()
}

// RunProcess is like Run, but runs the command as a child process. Parallel runs of gemello verify need
// that, because each run derives its loopback addresses from its process ID.
func (s Shell) RunProcess(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	var out, complaints bytes.Buffer
	cmd := s.Command(testbuild.Program(t), args...)
	cmd.Stdin = strings.NewReader(s.Stdin)
	cmd.Stdout, cmd.Stderr = &out, &complaints
	if err := cmd.Run(); cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), out.String(), complaints.String()
}

// Stream runs a command whose output the test reads while the command is running.
func (s Shell) Stream(ctx context.Context, stdout, stderr io.Writer, args ...string) (code int) {
	return root.Run(ctx, s.app(stdout, stderr), args)
}

func (s Shell) app(stdout, stderr io.Writer) *cli.App {
	return &cli.App{
		Stdin: strings.NewReader(s.Stdin), Stdout: stdout, Stderr: stderr,
		LookupEnv: func(name string) (string, bool) { v, ok := s.Env[name]; return v, ok },
		Environ:   s.environ, Executable: testbuild.SharedProgram,
	}
}

// environ returns the shell's variables. Unless they name a list of running nodes, the list is off, because
// the processes of tests must not appear among the user's nodes.
func (s Shell) environ() []string {
	all := []string{nodelist.Off, child.TrustUnknownOwners}
	for name, value := range s.Env {
		all = append(all, name+"="+value)
	}
	return all
}

// Command prepares a child process, which has the shell's variables in addition to those of the test.
func (s Shell) Command(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(name, args...)
	cmd.Env = append(os.Environ(), s.environ()...)
	return cmd
}

// WantOneLine checks an exit code and that the complaint is one line with the
// given parts.
func WantOneLine(t *testing.T, code, wantCode int, stdout, stderr string, parts ...string) {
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

// Screen is what people see; it can be read while it is written.
type Screen struct {
	mu   sync.Mutex
	text strings.Builder
}

func (s *Screen) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.text.Write(b)
}

// Find returns the first group of the last match, "" without one.
func (s *Screen) Find(pattern string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := regexp.MustCompile(pattern).FindAllStringSubmatch(s.text.String(), -1)
	if len(all) == 0 {
		return ""
	}
	return all[len(all)-1][1]
}

// Root returns all commands as the program declares them.
func Root(t *testing.T) *cobra.Command {
	t.Helper()
	return root.New(Shell{}.app(io.Discard, io.Discard))
}

// EmptyShell has no running nodes and works in an empty directory.
func EmptyShell(t *testing.T) Shell {
	t.Helper()
	t.Chdir(t.TempDir())
	return Shell{Env: map[string]string{nodelist.DirVariable: filepath.Join(t.TempDir(), "nodes")}}
}

// ShellWords splits a call as a shell would, up to a pipe, redirection, comment or the
// end of a list.
func ShellWords(line string) (words []string, err error) {
	var word strings.Builder
	quote, open := rune(0), false
	end := func() {
		if open {
			words = append(words, word.String())
			word.Reset()
			open = false
		}
	}
	for _, r := range line {
		switch {
		case quote != 0 && r == quote:
			quote = 0
		case quote != 0:
			word.WriteRune(r)
		case r == '\'' || r == '"':
			quote, open = r, true
		case strings.ContainsRune("|><;&)", r) || r == '#' && !open:
			end()
			return words, nil
		case r == ' ' || r == '\t' || r == '\n':
			end()
		default:
			word.WriteRune(r)
			open = true
		}
	}
	end()
	if quote != 0 {
		return nil, errors.New("a quote is not closed")
	}
	return words, nil
}
